services:
  mqtt_broker:
    image: eclipse-mosquitto:2
    restart: unless-stopped
    ports:
      - 1883:1883
    volumes:
      - ./mosquitto.conf:/mosquitto/config/mosquitto.conf:ro
      - messages:/mosquitto/data

  node-red:
    image: nodered/node-red:4.1
    restart: unless-stopped
    ports:
      - 127.0.0.1:1880:1880
    volumes:
      - node_red:/data
      - ./flows.json:/data/flows.json:ro
    depends_on: [mqtt_broker, app]

  app:
    build: ./app
    restart: unless-stopped
    ports:
      - 8080:8080
    environment:
      PGHOST: db
      PGUSER: postgres
      PGPASSWORD: ${DB_PASSWORD:-change-me}
    networks: [default, database]
    depends_on:
      db:
        condition: service_healthy
    x-trivet: { https: true }

  db:
    image: postgres:17
    restart: unless-stopped
    environment:
      POSTGRES_PASSWORD: ${DB_PASSWORD:-change-me}
    volumes:
      - ./data/postgres:/var/lib/postgresql/data
    networks: [database]
    healthcheck:
      test: pg_isready -h 127.0.0.1 -U postgres
      interval: 10s

volumes:
  messages:
  node_red:

networks:
  database:
    internal: true
