// The order in which `sworm run` replaces its nodes. `run.real.test.ts` has real programs.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import type { LocalNodes } from "../../../adapters/cli/localNodes.ts"
import { rollingRestart } from "../../../adapters/cli/rollingRestart.ts"
import { captured } from "./inProcessCommand.ts"

/** Restarts the nodes 0 and 1 with the help of the additional node 2. The node `failing` exits instead of starting. */
const restart = Effect.fnUntraced(function* ({ failing = -1, hasAdditionalNode = false } = {}) {
  const steps: Array<string> = []
  const nodes = {
    isRunning: (position: number) => position < 2 || hasAdditionalNode,
    spawn: (position: number) => (steps.push(`start ${position}`), { position, child: { exitCode: 1 } }),
    stop: (position: number) => Effect.sync(() => steps.push(`stop ${position}`)),
    awaitNodeReady: ({ position }: { readonly position: number }) => Effect.succeed(position !== failing),
    supervise: () => Effect.void
  }
  const { out } = yield* captured(Effect.as(rollingRestart(nodes as unknown as LocalNodes, 2, [..."abcde"]), 0))
  return { out, steps: steps.join(", ") }
})

describe("a rolling restart", () => {
  it.effect.each(
    [
      [
        "replaces one node at a time",
        {},
        "start 2, stop 0, start 0, stop 1, start 1, stop 2",
        /2 nodes .*c and 2 more/
      ],
      ["keeps the old nodes if the new code doesn't start", { failing: 2 }, "start 2, stop 2", /the old nodes go on/],
      [
        "keeps the additional node if a later node fails",
        { failing: 0 },
        "start 2, stop 0, start 0",
        /not become ready/
      ],
      ["reuses that node", { hasAdditionalNode: true }, "stop 0, start 0, stop 1, start 1, stop 2", /renewed/]
    ] as const
  )(
    "%s",
    ([, options, steps, out]) =>
      Effect.map(restart(options), (result) => expect(result).toEqual({ steps, out: expect.stringMatching(out) }))
  )
})
