# The image of the long tests of the installer. As in a factory, it names no cluster.
name: installer
architecture: x86_64
target: generic
installer: {}
node: { containers: off }
agent: { admin: { consoles: [/dev/hvc0] } }
