// Nightly only.
// A node inside a program that has a server, listeners for signals and hot reloads of its own.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Layer, Scope } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { symlinkSync } from "node:fs"
import process from "node:process"
import { setTimeout } from "node:timers/promises"
import { fileURLToPath } from "node:url"
import { onTestFinished, vi } from "vitest"
import * as Remote from "../../../adapters/remote/mod.ts"
import * as Setup from "../../../adapters/setup/mod.ts"
import * as Web from "../../../adapters/web/mod.ts"
import { currentRuntimeName, findRuntime } from "../../../scripts/runtimes.ts"
import { until } from "../../examples/server.ts"
import { needing, onLinux } from "../../support/needs.ts"
import { Account, Bank, bankNoting, Cents, Live } from "./bank.ts"
import { newFile } from "./support.ts"

describe("a fetch handler that closes", () => {
  const Api = Remote.expose(Account, ["Wait"], { views: [Cents] })
  const Routes = Web.layer(Bank, Api, { path: "/bank", allow: () => Effect.succeed(true) })
  const url = "http://localhost/bank"
  const wait = (ms: number) =>
    new Request(`${url}/ada/Wait`, {
      method: "POST",
      body: JSON.stringify({ ms }),
      headers: { "content-type": "application/json" }
    })
  const started = async () => {
    const events: Array<string> = []
    const node = await Setup.start(bankNoting((event) => events.push(event)), { database: ":memory:" })
    onTestFinished(node.close)
    for (const name of ["ada", "bo"]) await node.sworm(Bank).register(name, Account, {})
    const begun = (calls: number) =>
      until("the calls", () => events.filter((event) => event === "waits").length === calls)
    return { node, begun }
  }

  it("finishes running calls, ends its streams, and rejects new calls", async () => {
    const { begun, node } = await started()
    const handler = await node.run(Web.fetchHandler(Routes))
    const view = (await handler(new Request(`${url}/ada/Cents`))).text()
    const answer = handler(wait(500))
    await begun(1)
    const closed = node.close()
    expect(await view).toContain("this server leaves")
    for (const refused of [await handler(wait(0)), await closed.then(() => handler(wait(0)))]) {
      expect([refused.status, refused.headers.get("sworm-refused")]).toEqual([503, "not-begun"])
    }
    expect((await answer).status).toBe(204)
  })

  it("says that a call which takes too long may have run", async () => {
    const { begun, node } = await started()
    const scope = Scope.makeUnsafe()
    const handler = await node.run(Scope.provide(Web.fetchHandler(Routes), scope))
    vi.stubGlobal("fetch", (to: string, init: RequestInit) => handler(new Request(to, init)))
    onTestFinished(() => void vi.unstubAllGlobals())
    const client = Remote.client(Api, { url, protocol: "http" })
    onTestFinished(client.close)
    const [plain, typed] = [handler(wait(1e6)), client("bo").Wait({ ms: 1e6 }).result()]
    await begun(2)
    await Effect.runPromise(Scope.close(scope, Exit.void))
    expect(await (await plain).json()).toMatchObject({ reason: "OutcomeUnknown" })
    expect((await typed).error).toMatchObject({ mayHaveRun: true, detail: "the response is incomplete" })
  })
})

describe("SIGTERM during a call", () => {
  const signalled = async (listener: string, ms: number) => {
    const { argsFor, command } = findRuntime(currentRuntimeName)!
    const child = spawn(command, argsFor(fileURLToPath(new URL("host.ts", import.meta.url)), [listener, `${ms}`]))
    onTestFinished(() => void child.kill("SIGKILL"))
    let output = ""
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => output += data)
    const ended = once(child, "close").then(([code, signal]) => ({ by: signal ?? code, output }))
    const seen = (text: string) => until(text, () => output.includes(text), () => output)
    await seen("waits")
    // after `child.kill`, Deno reports that signal however the child has ended
    const signal = (name = "SIGTERM") => process.kill(child.pid!, name)
    signal()
    return { ended, seen, signal }
  }

  const cases = [
    ["ends a program that uses the package `signal-exit`", "signal-exit", 0],
    ["ends a program whose listener only raises the signal again", "raises again", 0],
    ["ends a program that listens for another signal", "SIGINT", 0],
    ["leaves the exit to the program's own listener", "SIGTERM", 7]
  ] as const
  for (const [title, listener, code] of cases) {
    needing(onLinux).it(`closes all nodes, and ${title}`, async () => {
      const { by, output } = await (await signalled(listener, 500)).ended
      expect([by, output.match(/^(answered|closed)$/gm)?.sort()], output).toEqual([code, [
        "answered",
        "closed",
        "closed"
      ]])
    })
  }

  needing(onLinux).it("closes a node that is still starting", async () => {
    const { by, output } = await (await signalled("starting", 600_000)).ended
    expect([by, output.match(/^closed$/gm)], output).toEqual([0, ["closed", "closed"]])
  })

  needing(onLinux).it("closes all nodes although a parent forwards a signal, too", async () => {
    const { ended, signal } = await signalled("none", 500)
    signal("SIGINT")
    const { by, output } = await ended
    expect([by, output.includes("answered")], output).toEqual([0, true])
  })

  needing(onLinux).it("leaves the exit to a `once` listener although a parent forwards the signal", async () => {
    const { ended, seen, signal } = await signalled("SIGTERM", 900)
    await seen("closing")
    signal()
    expect((await ended).by).toBe(7)
  })

  needing(onLinux).it("ends the program if a second signal comes over a second later", async () => {
    const { ended, seen, signal } = await signalled("none", 1e6)
    await seen("closed")
    // within a second, it would count as a duplicate
    await setTimeout(1100)
    signal()
    expect((await ended).by).toBe("SIGTERM")
  })
})

describe("a node without peers", () => {
  const start = (database: string) => Layer.build(Layer.fresh(Layer.provide(Live, Setup.layer({ database }))))
  const deposit = Bank.use((bank) => bank.ensure(Account, "ada", {}).Deposit({ cents: 1 }))

  needing(onLinux).live(
    "keeps other nodes of the program from opening its file, by any path, until it closes",
    () =>
      Effect.gen(function* () {
        const file = yield* newFile
        symlinkSync(file, `${file}.link`)
        yield* Effect.scoped(Effect.gen(function* () {
          const first = yield* start(file)
          for (const path of [file, `${file}.link`]) {
            expect((yield* Effect.flip(Effect.scoped(start(path)))).message).toMatch(/already runs a node.*hot reload/)
          }
          yield* start(yield* newFile)
          expect(yield* Effect.provide(deposit, first)).toBe(1)
        }))
        expect(yield* Effect.provide(deposit, yield* start(file))).toBe(2)
      })
  )

  it.live("frees its file after a failed start, and is one node for all users of its layer", () =>
    Effect.gen(function* () {
      const Node = Setup.layer({ database: yield* newFile })
      const Failing = Layer.provide(Layer.effectDiscard(Effect.fail("no")), Node)
      expect(yield* Effect.flip(Effect.provide(Effect.void, Failing))).toBe("no")
      expect(yield* Effect.provide(deposit, Layer.merge(Layer.provide(Live, Node), Node))).toBe(1)
    }))
})
