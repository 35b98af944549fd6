// Sworm refuses to start on a runtime that it doesn't support.
import { Effect, Layer, Schema, type Scope } from "effect"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { assert, describe, expect, it, onTestFinished, vi } from "vitest"
import { Memory, Process, Sworm } from "@sworm/sworm"
import * as Cli from "@sworm/sworm/cli"
import * as Remote from "@sworm/sworm/remote"
import * as Sql from "@sworm/sworm/sql"
import { TestCluster } from "@sworm/sworm/testing"
import * as Web from "@sworm/sworm/web"
import { stderr } from "../../../adapters/cli/stdio.ts"
import { runtimeErrorOf, type RuntimeProcess } from "../../../src/util/runtime.ts"

const messageFor = (versions: NonNullable<RuntimeProcess["versions"]>): string | undefined =>
  runtimeErrorOf({ versions, getBuiltinModule: () => ({}) })?.message

it.each([
  ["deno", ["2.9.1", "2.10.0", "3.0.0"], ["1.46.3", "2.0.0", "2.8.3", "2.9.0"]],
  ["bun", ["1.4.4", "1.4.4-canary.1", "1.10.1", "1.5.0", "2.0.0"], ["1.2.0", "1.3.14", "1.4.3"]],
  ["node", ["26.1.0", "26.10.0", "27.0.0"], ["20.19.0", "22.22.0", "24.21.0", "25.9.0", "26.0.0"]]
])("compares the versions of %s by their numbers", (name, supported, unsupported) => {
  for (const version of supported) assert.isUndefined(messageFor({ node: "18.0.0", [name]: version }), version)
  for (const version of unsupported) assert.include(messageFor({ node: "26.3.0", [name]: version }), version)
})

it("names the runtime, its version, the minimum and the remedy", () => {
  assert.strictEqual(
    messageFor({ deno: "2.6.8", node: "24.2.0" }),
    'Invalid runtime: Deno 2.6.8 is not supported. Sworm needs Deno 2.9.1 or later. Run "deno upgrade", or use a newer image'
  )
})

it("rejects a runtime without a process", () => {
  assert.include(runtimeErrorOf(undefined)?.message, "no process.getBuiltinModule")
})

describe.each([
  ["an old version", "versions", { ...process.versions, deno: "2.6.8" }, "Deno 2.6.8 is not supported"],
  ["a runtime without getBuiltinModule", "getBuiltinModule", undefined, "has no process.getBuiltinModule"]
])("on %s", (_, property, value, message) => {
  const imitateRuntime = (): void => {
    const original = Object.getOwnPropertyDescriptor(process, property)!
    Object.defineProperty(process, property, { ...original, value })
    onTestFinished(() => void Object.defineProperty(process, property, original))
  }

  const assertRefuses = async (start: Effect.Effect<unknown, unknown, Scope.Scope>): Promise<void> => {
    imitateRuntime()
    const refusal = { _tag: "InvalidInput", message: expect.stringContaining(message) }
    await expect(Effect.runPromise(Effect.scoped(start))).rejects.toMatchObject(refusal)
  }

  it("a sworm can still be declared, as in a module that a browser imports", () => {
    imitateRuntime()
    const processes = [Process.make("Plain", { state: Schema.Int, protocol: [] })]
    assert.doesNotThrow(() => Sworm.Service<never>()("Plains", { processes }))
  })

  it("a node doesn't start", () => assertRefuses(Layer.build(Memory.layer)))

  it("a test cluster doesn't start", () => assertRefuses(TestCluster.runEffect(Layer.empty, {}, () => Effect.void)))

  it("a server without a node serves no live query", () => {
    const query = Web.servedQuery(Remote.query("One", Schema.Int), () => Effect.succeed(1), {
      allow: () => Effect.succeed(true)
    })
    return assertRefuses(Web.handlers(Web.layerAll([query], { path: "/live" })))
  })

  it("a SQLite store doesn't open", () => {
    const folder = mkdtempSync(join(tmpdir(), "sworm-runtime-"))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    return assertRefuses(Layer.build(Sql.layerSqlite({ file: join(folder, "store.db") })))
  })

  it("the command fails", async () => {
    const line = vi.spyOn(stderr, "line").mockImplementation(() => {})
    onTestFinished(() => line.mockRestore())
    imitateRuntime()
    assert.strictEqual(await Effect.runPromise(Cli.main(["--version"])), 1)
    assert.include(line.mock.calls.join(), message)
  })
})
