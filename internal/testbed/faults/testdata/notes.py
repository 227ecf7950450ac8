#!/usr/bin/python3
"""Keeps numbers in SQLite. GET /N stores one, /all lists them, and any other path tests a write."""
import http.server
import socketserver
import sqlite3

db = sqlite3.connect("/var/lib/notes/notes.db", isolation_level=None)
db.execute("pragma synchronous = extra")
db.execute("create table if not exists notes (n integer)")


class Notes(http.server.BaseHTTPRequestHandler):
    timeout = 2

    def do_GET(self):
        status, text = 200, ""
        try:
            if self.path == "/all":
                text = str([n for n, in db.execute("select n from notes")])
            else:
                db.execute("insert into notes values (?)", [int(self.path[1:]) if self.path[1:].isdigit() else -1])
        except sqlite3.Error as error:
            status, text = 500, str(error)
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


socketserver.TCPServer.allow_reuse_address = True
socketserver.TCPServer.request_queue_size = 128
socketserver.TCPServer(("", 8080), Notes).serve_forever()
