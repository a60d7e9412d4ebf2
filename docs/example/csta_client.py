#!/usr/bin/env python3
"""A stand-in for a T-Server: it monitors a range of DNs in CSTA XML, and prints each call event.

It reconnects when its connection closes, and sends no keepalives.

    python3 csta_client.py 10.1.0.11:1040 1000-1099
"""
import socket
import sys
import time
from xml.etree import ElementTree

NAMESPACE = "http://www.ecma-international.org/standards/ecma-323/csta/ed4"


def send(conn, invoke_id, name, content=""):
    """A frame has 2 zero bytes, its length in 2 bytes, 4 digits of invoke ID, and XML."""
    body = f'<{name} xmlns="{NAMESPACE}">{content}</{name}>'.encode()
    conn.sendall((8 + len(body)).to_bytes(4, "big") + b"%04d" % invoke_id + body)


def local_name(element):
    return element.tag.rpartition("}")[2]


def monitor(conn, dns):
    for i, dn in enumerate(dns):
        send(conn, i % 9998 + 1, "MonitorStart", f"<monitorObject><deviceObject>{dn}</deviceObject></monitorObject>")
    last_status = None
    with conn.makefile("rb") as stream:
        while len(header := stream.read(8)) == 8:
            message = ElementTree.fromstring(stream.read(int.from_bytes(header[:4], "big") - 8))
            name = local_name(message)
            if name == "SystemStatus":
                # The response confirms the events before it.
                send(conn, int(header[4:]), "SystemStatusResponse")
                status = message.findtext("{*}systemStatus")
                if status != last_status:
                    print(name, status, flush=True)
                last_status = status
            elif name == "CSTAErrorCode":
                print(name, *message.itertext(), flush=True)
            elif call := message.findtext(".//{*}callID"):
                print(name, "call", call, flush=True)


def main():
    if len(sys.argv) != 3:
        sys.exit("usage: csta_client.py HOST:PORT FIRST[-LAST]")
    host, _, port = sys.argv[1].rpartition(":")
    first, _, last = sys.argv[2].partition("-")
    while True:
        try:
            with socket.create_connection((host, port), timeout=2) as conn:
                conn.settimeout(None)
                monitor(conn, range(int(first), int(last or first) + 1))
            print("disconnected", flush=True)
        except (OSError, ElementTree.ParseError) as error:
            print("disconnected:", error, flush=True)
        time.sleep(1)


if __name__ == "__main__":
    main()
