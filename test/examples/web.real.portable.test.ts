// Nightly only.
// The web server, started by its command: two of them, on one runtime.
import { Effect, Layer } from "effect"
import { HttpRouter } from "effect/http"
import { Agent, request } from "node:http"
import { connect } from "node:net"
import { assert, describe, it } from "vitest"
import { SwormError } from "@sworm/sworm"
import { Counters } from "../../examples/web/counters.ts"
import { Routes } from "../../examples/web/routes.ts"
import { currentRuntimeName } from "../../scripts/runtimes.ts"
import { freePort, Server } from "./server.ts"

type Answer = readonly [status: number, body: string]

describe(`examples/web, on ${currentRuntimeName}`, () => {
  it("shares counters between servers, also those of one that has left, and returns errors with a status", async () => {
    const port = await freePort(1, 1000, 1001)
    const other = port + 1
    const servers = [new Server("web/main.ts", String(port)), new Server("web/main.ts", String(other), String(port))]
    const ask = async (to: number, name: string, body?: string): Promise<Answer> => {
      const method = body === undefined ? "GET" : "POST"
      const response = await fetch(`http://127.0.0.1:${to}/counters/${name}`, { method, body: body ?? null })
      return [response.status, await response.text()]
    }
    try {
      for (const server of servers) {
        await server.says(/is open/)
        await server.says(/\b2 nodes\b/)
      }

      assert.deepStrictEqual(await ask(port, "visits"), [404, `{"error":"NotRegistered"}`])
      // enough counters that each node has some
      const names = Array.from({ length: 8 }, (_, i) => `visits-${i}`)
      for (const name of names) {
        assert.deepStrictEqual(await ask(port, name, `{"by":2}`), [200, "2"])
        assert.deepStrictEqual(await ask(other, name, `{"by":3}`), [200, "5"])
      }
      for (const body of [`{"by":2.5}`, `{}`, `{`]) assert.strictEqual((await ask(port, "visits", body))[0], 400, body)
      assert.strictEqual((await ask(port, "visits", `{"by":1${" ".repeat(20_000)}}`))[0], 413)
      assert.strictEqual((await ask(port, "a/b"))[0], 404)

      assert.strictEqual(await servers[0]!.stop(), 0, servers[0]!.output)
      for (const name of names) assert.deepStrictEqual(await ask(other, name), [200, "5"])
    } finally {
      for (const server of servers) await server.stop()
    }
  }, 120_000)

  it("answers open requests before it stops, even if the signal comes twice", async () => {
    const port = await freePort(1000)
    const server = new Server("web/main.ts", String(port))
    const agent = new Agent({ keepAlive: true })
    const refuses = (): Promise<boolean> =>
      new Promise((resolve) => {
        const socket = connect(port, "127.0.0.1", () => resolve(false)).once("error", () => resolve(true))
        socket.once("connect", () => socket.destroy())
      })
    try {
      await server.says(/is open/)
      // each on a connection of its own, and half sent
      const begun = Array.from({ length: 10 }, () => {
        const sent = request({ agent, port, host: "127.0.0.1", path: "/counters/visits", method: "POST" })
        sent.write(`{"by":`)
        const answered = new Promise<number | undefined>((resolve, reject) => {
          sent.once("response", (response) => resolve(response.resume().statusCode)).once("error", reject)
        })
        return { sent, answered }
      })
      assert.strictEqual((await fetch(`http://127.0.0.1:${port}/counters/visits`)).status, 404)

      const ended = server.stop()
      while (!(await refuses())) await new Promise((resolve) => setTimeout(resolve, 10))
      const endedAgain = server.stop()
      for (const { sent } of begun) sent.end("1}")
      assert.deepStrictEqual(await Promise.all(begun.map(({ answered }) => answered)), begun.map(() => 200))
      assert.deepStrictEqual(await Promise.all([ended, endedAgain]), [0, 0], server.output)
    } finally {
      agent.destroy()
      await server.stop()
    }
  }, 120_000)

  it("responds to a failed call with its reason, and with the status 503 only if the call was not executed", async () => {
    const statuses: Record<SwormError.CallFailure, number> = {
      NotRegistered: 404,
      MailboxFull: 503,
      Stopped: 503,
      Timeout: 504,
      Crashed: 500,
      Encoding: 500,
      OutcomeUnknown: 502,
      Reentrant: 500,
      UnknownMessage: 500
    }
    // each counter fails by its name
    const client = (_: unknown, name: string) => ({
      Get: () =>
        Effect.fail(new SwormError.CallError({ name, reason: name as SwormError.CallFailure, detail: "for a test" }))
    })
    const Failing = Layer.succeed(Counters)({ client } as unknown as Counters["Service"])
    const { dispose, handler } = HttpRouter.toWebHandler(Layer.provide(Routes, Failing), { disableLogger: true })
    for (const [reason, status] of Object.entries(statuses)) {
      const response = await handler(new Request(`http://localhost/counters/${reason}`))
      assert.deepStrictEqual([response.status, await response.json()], [status, { error: reason }])
    }
    await dispose()
  })
})
