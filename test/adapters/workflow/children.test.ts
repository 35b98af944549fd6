import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { interruptChildren } from "../../../adapters/workflow/children.ts"
import { stub } from "../../support/stubs.ts"

it.effect("An interrupt reaches each orphaned descendant once, even in a cycle", () =>
  Effect.gen(function* () {
    const execution = (id: string) => ({ workflow: "W", id })
    const orphans: Record<string, Array<string>> = { a: ["b", "c"], b: ["c", "root"], c: ["d"], d: [] }
    const poked: Array<string> = []
    yield* interruptChildren(
      stub({
        poke: ({ id }: { id: string }) => Effect.sync(() => poked.push(id)),
        orphans: ({ id }: { id: string }) => Effect.succeed(orphans[id]!.map(execution))
      }),
      stub({
        children: [execution("a")],
        journal: { stored: { texts: new Map() } },
        registered: { workflow: { _tag: "W" } },
        self: { name: "root" }
      })
    )
    expect(poked).toEqual(["a", "b", "c", "d"])
  }))
