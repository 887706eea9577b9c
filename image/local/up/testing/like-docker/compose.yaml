# Each service shows some keys of the specification. observations.ts asks the running containers about them.
name: judge
x-common: &common
  image: judge.test/plain:1
  stop_grace_period: 2s
  volumes: [notes:/notes]
services:
  app:
    <<: *common
    restart: always
    hostname: index.node
    container_name: Shop_App
    working_dir: /www
    entrypoint: [sh, -c]
    command:
      - |
        echo x >> /own-starts; [ ! -e /run/app.pid ] || touch /met-pid-file; echo 1 > /run/app.pid
        echo "$$0 $$1" > /words; httpd -p 3000 -h /www; trap 'exit 3' USR1; trap 'exit 0' TERM
        while :; do sleep 1000 & wait; done
      - $$(HOME)
      - two words
    environment:
      VERSION: ${VERSION}
      NUMBER: "2.10"
      EMPTY: ""
      UNSET:
      DOLLARS: $$(PATH) $$$$
      LINES: "one\ntwo"
      FROM_FILE_AND_KEY: key
      FALLBACK: ${MISSING:-usual}
    env_file: settings.env
    ports: ["5000:5000"]
    networks:
      default: { aliases: [front, api.shop.test] }
      back:
    links: [my_db:database]
    extra_hosts: [printer=192.0.2.9, host.docker.internal=host-gateway]
    dns_search: [shop.test]
    dns_opt: ["attempts:3"]
    group_add: ["44", staff]
    cap_add: [NET_ADMIN]
    cap_drop: [MKNOD]
    shm_size: 16m
    tmpfs: ["/scratch:size=8m"]
    sysctls:
      net.ipv4.ip_forward: 0
      net.core.somaxconn: 777
      net.ipv4.tcp_keepalive_time: 99
      kernel.msgmax: 9000
      fs.mqueue.msg_max: 33
    ulimits:
      nofile: { soft: 1500, hard: 3000 }
      core: 0
      memlock: 1048576
    secrets: [token, { source: key, target: named }, { source: token, target: /moved }]
    configs: [page, { source: inline, target: /etc/inline.conf, mode: 0440, uid: "7", gid: "8" }]
    volumes:
      - notes:/notes
      - filled:/seed
      - fresh:/fresh
      - /anonymous
      - { type: volume, source: uncopied, target: /seed2, volume: { nocopy: true } }
      - { type: volume, source: filled, target: /seed-again, read_only: true }
      - ./key:/key:ro
      - ./settings.env:/settings.env:ro
      - ./scripts:/scripts:ro
      - ./absent:/absent:ro
  my_db:
    <<: *common
    restart: unless-stopped
    user: till
    init: true
    read_only: true
    stop_signal: SIGINT
    security_opt: [no-new-privileges:true]
    environment: { VERSION: "${VERSION}" }
    sysctls: { net.ipv4.ip_forward: 1 }
    networks: [default, back]
    volumes: [notes:/notes, ./own-key:/key:ro, owned:/seed]
    secrets: [{ source: token, mode: 0400 }]
    command:
      - sh
      - -c
      - |
        httpd -p 9200 -h /www; trap 'echo INT >> /notes/db-signals; exit 0' INT
        while :; do sleep 1; done
  quiet:
    <<: *common
    ports: ["8101:80"]
    domainname: shop.test
    hostname: quiet
    command: [sh, -c, "echo x >> /notes/quiet; httpd -p 80 -h /www; trap 'exit 0' TERM; sleep 100000 & wait"]
  image-says:
    image: judge.test/declared:1
    restart: always
    stop_signal: SIGTERM
    environment: { VERSION: "${VERSION}" }
    volumes: [notes:/notes]
    pre_stop: [{ command: [sh, -c, "cat /notes/signals > /notes/hook; echo hook >> /notes/hook"] }]
  after-healthy:
    <<: *common
    restart: always
    depends_on: { image-says: { condition: service_healthy } }
    command: [sh, -c, "cat /notes/healthy >> /notes/after-healthy; exec sleep 100000"]
  without-policy:
    <<: *common
    command: [sh, -c, "echo x >> /notes/without-policy"]
  never:
    <<: *common
    deploy: { restart_policy: { condition: none } }
    environment: { VERSION: "${VERSION}" }
    command: [sh, -c, "echo x >> /notes/never"]
  retries:
    <<: *common
    restart: on-failure
    command: [sh, -c, "echo x >> /tries; echo x >> /notes/retries; [ $$(wc -l < /tries) -ge 4 ]"]
  worker:
    <<: *common
    restart: always
    command: [sh, -c, "date +%s >> /notes/worker; sleep 12"]
  web:
    image: judge.test/plain:1
    restart: always
    stop_grace_period: 1s
    deploy: { replicas: 3 }
    command: [httpd, -f, -p, "8000", -h, /www]
  vpn:
    <<: *common
    restart: always
    networks: [back]
    healthcheck: { test: [CMD, wget, -qO-, "127.0.0.1:81/cgi-bin/host"], interval: 2s, retries: 30 }
    command: [sh, -c, "sleep 6; exec httpd -f -p 81 -h /www"]
  behind:
    <<: *common
    restart: always
    network_mode: service:vpn
    depends_on: { vpn: { condition: service_healthy } }
    command:
      [
        sh,
        -c,
        "wget -qO- 127.0.0.1:81/cgi-bin/host > /dev/null; echo $$? >> /notes/behind; exec sleep 100000",
      ]
networks:
  back:
volumes:
  notes:
  filled:
  fresh:
  uncopied:
  owned:
secrets:
  token: { file: ./token }
  key: { file: ./key }
configs:
  page: { file: ./token }
  inline: { content: "version ${VERSION}" }
