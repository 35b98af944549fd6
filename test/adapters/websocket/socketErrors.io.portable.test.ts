// Socket errors are reported with advice, on every runtime.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { dialFailure, listenFailure } from "../../../adapters/websocket/socketErrors.ts"
import { SECRET } from "../../support/secrets.ts"
import { serveTcp } from "./raw.ts"
import { open } from "./support.ts"

const errorOf = (code: string, message = ""): Error => Object.assign(new Error(message), { code })

describe("a dial that fails", () => {
  const cases = [
    [errorOf("ECONNREFUSED"), "Refused", /listens/],
    [errorOf("ETIMEDOUT"), "Timeout", /in time/],
    [errorOf("ENOTFOUND"), "UnknownHost", /resolve/],
    [errorOf("", "an error without a code"), "Closed", /^an error without a code$/],
    [errorOf("HPE_INVALID_CONSTANT"), "Closed", /other than a node/],
    [errorOf("ECONNRESET", "socket\nhang up"), "Closed", /^socket\\nhang up$/],
    [errorOf("EHOSTUNREACH"), "Timeout", /no route/],
    [errorOf("EAI_AGAIN", "getaddrinfo EAI_AGAIN peer"), "Timeout", /DNS server fails/],
    [errorOf("EPIPE"), "Closed", /^EPIPE$/]
  ] as const
  for (const [error, reason, why] of cases) {
    it(`is reported as ${reason}, with a detail that matches ${String(why)}`, () => {
      const [found, detail] = dialFailure(error)
      assert.strictEqual(found, reason)
      assert.match(detail, why)
    })
  }

  it.live("because a web server has that port says that something other than a node listens there", () =>
    Effect.gen(function* () {
      const node = yield* open()
      const address = yield* serveTcp((socket) => {
        socket.once("data", () => socket.end("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi"))
      })
      const error = yield* Effect.flip(node.transport.connect(address))
      assert.match(error.detail, /something other than a node.*port/)
    }))
})

describe("a node that can't listen", () => {
  it("because it lacks the permission mentions privileged ports", () =>
    assert.match(listenFailure(errorOf("EACCES")), /1023/))

  it.live("because the address is another machine's suggests `advertise`", () =>
    Effect.gen(function* () {
      // reserved for documentation (RFC 5737): no machine has it
      const error = yield* Effect.flip(Effect.scoped(open({ listen: "192.0.2.1:0", secret: SECRET, tls: false })))
      assert.match(error.message, /no such address.*advertise/)
    }))
})
