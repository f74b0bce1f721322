"""Loopback TCP ports for servers that must be told their port before they start."""

import socket


def reserve_port() -> int:
    """Reserves a port until this process ends; a server with SO_REUSEADDR can listen on it."""
    with socket.socket() as holder:
        holder.bind(("127.0.0.1", 0))
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        port: int = holder.getsockname()[1]
        # The socket stays bound, or the kernel could assign the port again.
        holder.detach()
    return port
