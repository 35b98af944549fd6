/** Tests what the compiler says about the most common mistakes. */
import { expect, it } from "vitest"
import { checkSnippets, snippetsOf } from "../../scripts/snippets.ts"
import { compilerTime_ms } from "../support/snippets.ts"

const program = `
import { Effect, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"

const Counter = Process.make("Counter", { protocol: [Rpc.make("Add"), Rpc.make("Get", { success: Schema.Int })] })
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter] }) {}
const [init, Get] = [() => Effect.void, () => Effect.succeed(1)]

Counters.toLayer(Counter, { init, handlers: { Get } })
Counters.toLayer(Counter, () => Effect.succeed("held"), { init, handlers: { Get } })
Counters.use((all) => all.adopt("x", Counter, { Get }))
Effect.runPromise(Effect.provide(Counters.use((all) => all.count()), Counters.layerClient))
`

it("A type error begins with the missing handler, or names a backend", async () => {
  const { output } = await checkSnippets(snippetsOf("docs/x.md", `\`\`\`ts${program}\`\`\``), "type-errors")
  const missingHandler = expect.stringMatching(/^Property 'Add' is missing/)
  expect(output.split(/^\S.*?error TS\d+: /m).slice(1)).toEqual([
    missingHandler,
    missingHandler,
    missingHandler,
    expect.stringContaining("'ABackendSuchAsMemoryLayerOrSetupLayer' is not assignable")
  ])
}, compilerTime_ms)
