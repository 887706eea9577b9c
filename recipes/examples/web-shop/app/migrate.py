"""Runs for each version of the appliance, so every statement must be safe to repeat."""
import psycopg2

with psycopg2.connect("") as database, database.cursor() as cursor:
    cursor.execute("""
        CREATE TABLE IF NOT EXISTS products (id integer PRIMARY KEY, name text NOT NULL);
        CREATE TABLE IF NOT EXISTS orders (product integer NOT NULL REFERENCES products, placed timestamptz DEFAULT now());
        INSERT INTO products VALUES (1, 'Tea'), (2, 'Coffee') ON CONFLICT DO NOTHING;
    """)
