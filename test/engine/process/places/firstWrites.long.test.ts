import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { makeProgram, Subject } from "./program.ts"
import { durableWorld } from "./world.ts"

it("a shutdown stores at most 1,000 processes that have handled no message yet, and logs how many it skips", async () => {
  const { layer, Subjects } = makeProgram("a handler", "change the state", Effect.void)
  const { leave, run, start, warnings, world } = durableWorld(layer)
  await start("a")
  const register = (_: unknown, at: number) => Effect.flatMap(Subjects, (all) => all.register(`${at}`, Subject, {}))
  await run("a", Effect.forEach(Array.from({ length: 1020 }), register, { concurrency: 200 }))
  let writes = 0
  world.stores.observe(({ method }) => void (method === "commit" && writes++))
  await leave("a")
  assert.strictEqual(writes, 1000)
  assert.include(warnings().join(), "The states of 20 processes")
})
