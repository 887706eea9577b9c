services:
  shop:
    image: trivet.local/web:1
    restart: unless-stopped
    ports: ["8081:8080"]
  database:
    image: trivet.local/web:1
    restart: unless-stopped
    ports: ["127.0.0.1:5432:8080"]
