"""Lists the products, and takes orders."""
from contextlib import closing
from html import escape

import psycopg2


def application(request, respond):
    with closing(psycopg2.connect("")) as database, database, database.cursor() as cursor:
        if request["REQUEST_METHOD"] == "POST":
            product = request["PATH_INFO"].removeprefix("/order/")
            cursor.execute("INSERT INTO orders (product) SELECT id FROM products WHERE id::text = %s", [product])
            respond("303 See Other" if cursor.rowcount else "404 Not Found", [("Location", "/")])
            return []
        cursor.execute(
            "SELECT id, name, count(product) FROM products LEFT JOIN orders ON product = id GROUP BY id ORDER BY id"
        )
        forms = "".join(
            f'<form method="post" action="/order/{product}">{escape(name)}: {count} ordered <button>Order</button></form>'
            for product, name, count in cursor
        )
    respond("200 OK", [("Content-Type", "text/html; charset=utf-8")])
    return [f"<!doctype html><title>Shop</title><h1>Shop</h1>{forms}".encode()]
