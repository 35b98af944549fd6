// Two nodes with the default options on one machine, as in the README. Each can prove the other's death.
import { afterAll, assert } from "@effect/vitest"
import { Effect } from "effect"
import { needing, onNode } from "../support/needs.ts"
import type { Commands, Settings } from "./defaultNode.ts"
import { launch, survivors, three, timeout_ms } from "./harness.ts"
import { named } from "./load.ts"
import { defaultProgram, formCluster, isReady } from "./machines.ts"
import { freeAddress } from "./proxy.ts"

const names = named("list", 8)

for (const [victim, title] of ["older", "younger"].entries()) {
  needing(onNode).live(
    `two nodes on loopback keep every state through a kill of the ${title} one`,
    () =>
      Effect.gen(function* () {
        const peers = [yield* freeAddress, yield* freeAddress]
        const nodes = yield* Effect.forEach(peers, (listen, at) => {
          const args = ["--settings", JSON.stringify({ listen, peers } satisfies Settings)]
          return Effect.tap(
            launch<Commands>(three[at]!, { id: `node-${at}` }, { program: defaultProgram, args }),
            isReady
          )
        })
        yield* formCluster(nodes)
        const survivor = nodes[1 - victim]!
        const appendToAll = (value: string) => Effect.forEach(names, (name) => survivor.ask("append", { name, value }))
        assert.include((yield* appendToAll("before")).map(({ host }) => host), nodes[victim]!.id)
        yield* nodes[victim]!.kill
        assert.deepStrictEqual(yield* appendToAll("after"), names.map(() => ({ length: 2, host: survivor.id })))
        assert.deepStrictEqual(survivor.warnings().filter((line) => /has lost its/.test(line)), [])
      }),
    timeout_ms
  )
}

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
