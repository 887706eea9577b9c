# One arm64 machine that forms a cluster after its installation.
extends: installer.yaml
name: installer-arm64
architecture: arm64
cluster: { name: installer, secret: only-for-the-installer-test, expect: 1 }
