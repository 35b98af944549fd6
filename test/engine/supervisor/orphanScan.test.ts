import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { OrphanScan } from "../../../src/supervisor/orphanScan.ts"
import type { Core } from "../../../src/node/core.ts"
import { stub, times } from "../../support/stubs.ts"

it.effect("a settled dead node is searched in batches, and once more if the members change meanwhile", () =>
  Effect.gen(function* () {
    const found: Array<unknown> = []
    const jobs: Array<Effect.Effect<void>> = []
    const coldKeys = (section: string, after: number, limit: number) =>
      times(501, (index) => ({ name: `${section} ${index}`, version: index + 1 })).slice(after, after + limit)
    const core = stub<Core>({
      parts: {
        fork: (job: Effect.Effect<void>) => jobs.push(job),
        directory: { slot: (_: string, name: string) => name },
        members: { isGone: (section: string) => section !== "alive" },
        sections: {
          lastWritesOf: (section: string) => section === "unsettled" ? "pending" : "collected",
          replica: { coldKeys, sections: () => ["alive", "unsettled", "dead"] }
        }
      }
    })
    const scan = new OrphanScan(core, (_, name) => /499|500/.test(name), (slot) => found.push(slot))
    times(3, () => scan.search())
    expect(found).toEqual(["dead 499"])
    for (const job of jobs) yield* job
    expect(found).toEqual(["dead 499", "dead 500", "dead 499", "dead 500"])
  }))
