/** A DNS server on loopback, over UDP and TCP. */
import { Effect, type Scope } from "effect"
import { createSocket } from "node:dgram"
import { type AddressInfo, createServer } from "node:net"

export const [A, AAAA, SRV] = [1, 28, 33] as const
const [SERVFAIL, NXDOMAIN] = [2, 3]
/** Maximum size of a UDP response, unless the client asks for more. */
const UDP_BYTES = 512

const nameBytes = (name: string): Buffer =>
  Buffer.concat([
    ...name.split(".").filter((label) => label !== "").map((label) =>
      Buffer.from([label.length, ...Buffer.from(label)])
    ),
    Buffer.of(0)
  ])

export const ipv4 = (address: string): Buffer => Buffer.from(address.split(".").map(Number))
export const ipv6 = (last: number): Buffer => Buffer.from([0xfd, ...Array<number>(14).fill(0), last])
export const srv = (port: number, target: string): Buffer =>
  Buffer.concat([Buffer.of(0, 0, 0, 0, port >> 8, port & 255), nameBytes(target)])

/** The type of a question stands before its class, at the end of a datagram without additional records. */
const isAboutIPv6 = (question: Buffer): boolean => question.includes(Buffer.of(0, 0, AAAA, 0, 1))

export class DnsServer {
  /** By name and type. */
  readonly records = new Map<string, ReadonlyArray<Buffer>>()
  isBroken = false
  isSilent = false
  /** Behaviour for queries about IPv6: some servers fail or don't respond (RFC 4074). */
  ipv6: "answers" | "fails" | "silent" = "answers"
  overTcp = 0

  set(name: string, type: number, ...data: ReadonlyArray<Buffer>): void {
    this.records.set(`${name} ${type}`, data)
  }

  answer(question: Buffer): Buffer {
    const labels: Array<string> = []
    let at = 12
    for (let size = question[at]!; size > 0; size = question[at]!) {
      labels.push(question.toString("latin1", at + 1, at + 1 + size))
      at += size + 1
    }
    const name = labels.join(".")
    const type = question.readUInt16BE(at + 1)
    const isBroken = this.isBroken || (type === AAAA && this.ipv6 === "fails")
    const data = isBroken ? [] : this.records.get(`${name} ${type}`) ?? []
    const isKnown = [...this.records.keys()].some((key) => key.startsWith(`${name} `))
    const header = Buffer.alloc(12)
    question.copy(header, 0, 0, 2)
    header.writeUInt16BE(0x8180 | (isBroken ? SERVFAIL : isKnown ? 0 : NXDOMAIN), 2)
    header.writeUInt16BE(1, 4)
    header.writeUInt16BE(data.length, 6)
    const answers = data.map((one) =>
      Buffer.concat([Buffer.of(0xc0, 12, 0, type, 0, 1, 0, 0, 0, 5, one.length >> 8, one.length & 255), one])
    )
    return Buffer.concat([header, question.subarray(12, at + 5), ...answers])
  }
}

interface StartedDns {
  readonly server: DnsServer
  readonly servers: ReadonlyArray<string>
}

export const startDnsAt = (host: string, wantedPort: number): Effect.Effect<StartedDns, never, Scope.Scope> =>
  Effect.gen(function* () {
    const server = new DnsServer()
    const tcp = createServer((socket) => {
      socket.on("error", () => {})
      socket.on("data", (bytes) => {
        server.overTcp++
        const answer = server.answer((bytes as Buffer).subarray(2))
        socket.write(Buffer.concat([Buffer.of(answer.length >> 8, answer.length & 255), answer]))
      })
    })
    yield* Effect.acquireRelease(
      Effect.callback<void>((resume) => void tcp.listen(wantedPort, host, () => resume(Effect.void))),
      () => Effect.sync(() => void tcp.close())
    )
    const { port } = tcp.address() as AddressInfo
    const udp = createSocket("udp4", (question, from) => {
      if (server.isSilent || (server.ipv6 === "silent" && isAboutIPv6(question))) return
      const answer = server.answer(question)
      if (answer.length > UDP_BYTES) {
        // sets the flag for a truncated answer: the client repeats the query by TCP
        answer[2]! |= 2
        answer.writeUInt16BE(0, 6)
      }
      udp.send(answer.length > UDP_BYTES ? answer.subarray(0, question.length) : answer, from.port, from.address)
    })
    yield* Effect.acquireRelease(
      Effect.callback<void>((resume) => void udp.bind(port, host, () => resume(Effect.void))),
      () => Effect.sync(() => void udp.close())
    )
    return { server, servers: [`${host}:${port}`] }
  })

export const startDns: Effect.Effect<StartedDns, never, Scope.Scope> = startDnsAt("127.0.0.1", 0)
