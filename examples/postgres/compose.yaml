# PostgreSQL and the example: docker compose -f examples/postgres/compose.yaml up --abort-on-container-exit
services:
  database:
    image: postgres:17
    environment:
      POSTGRES_PASSWORD: example
    healthcheck:
      test: ["CMD", "pg_isready", "-h", "127.0.0.1", "-U", "postgres"]
      interval: 1s
      retries: 60
  invoices:
    image: node:26
    depends_on:
      database:
        condition: service_healthy
    environment:
      DATABASE_URL: postgres://postgres:example@database/postgres
    volumes:
      - ../..:/sworm
    working_dir: /sworm
    command: node examples/postgres/main.ts
