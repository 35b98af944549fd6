/** A minimal HTTP client. It shares the cores with the server, and a runtime's own client would take more than the server. */
import { once } from "node:events"
import { connect } from "node:net"

const HOST = "127.0.0.1"

/** Returns the body of the response. */
type PostTo = (path: string) => Promise<string>

interface Connection {
  readonly post: PostTo
  readonly close: () => void
}

const open = async (port: number): Promise<Connection> => {
  const socket = connect({ host: HOST, port, noDelay: true }).setEncoding("latin1")
  await once(socket, "connect")
  let received = ""
  let waiting: { readonly resolve: (body: string) => void; readonly reject: (error: Error) => void } | undefined
  socket.on("error", (error) => waiting?.reject(error))
  socket.on("close", () => waiting?.reject(new Error("the server has closed the connection")))
  socket.on("data", (text: string) => {
    received += text
    const bodyAt = received.indexOf("\r\n\r\n") + 4
    const length = Number(/content-length: *(\d+)/i.exec(received)?.[1])
    if (bodyAt < 4 || received.length < bodyAt + length) return
    if (received.startsWith("HTTP/1.1 200") && length > 0) waiting?.resolve(received.slice(bodyAt))
    else waiting?.reject(new Error(`the server has answered: ${received}`))
    received = ""
  })
  return {
    post: (path) =>
      new Promise((resolve, reject) => {
        if (socket.destroyed) return reject(new Error("the connection is closed"))
        waiting = { resolve, reject }
        socket.write(`POST /${path} HTTP/1.1\r\nhost: ${HOST}\r\ncontent-length: 0\r\n\r\n`)
      }),
    close: () => void socket.destroy()
  }
}

export class HttpCounters {
  readonly #port: number
  #idle: Array<Connection> = []

  constructor(port: number) {
    this.#port = port
  }

  /** Works only during `connected`. */
  readonly post: PostTo = async (path) => {
    const connection = this.#idle.pop()!
    const body = await connection.post(path)
    this.#idle.push(connection)
    return body
  }

  /** Opens a connection for each caller before `use`, and closes them after it, since servers close idle ones at any time. */
  async connected<A>(callers: number, use: () => Promise<A>): Promise<A> {
    const all = await Promise.all(Array.from({ length: callers }, () => open(this.#port)))
    this.#idle = [...all]
    try {
      return await use()
    } finally {
      for (const { close } of all) close()
    }
  }
}
