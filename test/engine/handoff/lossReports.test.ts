import { expect, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { reportLosses } from "../../../src/handoff/lossReports.ts"
import { NODE_LEFT_REASON } from "../../../src/kinds/closePolicies.ts"
import type { Core } from "../../../src/node/core.ts"
import { lastWarnings } from "../../../src/util/log.ts"
import { stub } from "../../support/stubs.ts"

it.effect("a shutdown counts only states without a backup as lost, and names the last three in one line", () =>
  Effect.gen(function* () {
    const [lines, loggedSeparately]: [Array<string>, Array<boolean>] = [[], []]
    const dependOnReplicas: Array<string> = []
    const core = stub<Core>({
      parts: {},
      reports: {
        emit: (_event: unknown, _cause: unknown, mayLog: boolean) => loggedSeparately.push(mayLog),
        warnAbout: ({ name }: { readonly name: string }) => dependOnReplicas.push(name)
      },
      shutdownLosses: { processes: 10, states: 10 }
    })
    const states = (["complete", "earlier", "none", "none", "none", "none"] as const).map((backup, index) => ({
      ref: { sworm: "s", name: `p${index}`, node: "a", epoch: 1 },
      backup,
      why: NODE_LEFT_REASON
    }))
    const logger = Logger.layer([Logger.make(({ message }) => lines.push(String(message)))])
    yield* Effect.provide(reportLosses(core, states, { count: 7, isLast: false, obstacles: new Map() }), logger)
    // Other tests read the same list of warnings.
    Array.prototype.pop.call(lastWarnings())
    expect(core.shutdownLosses).toEqual({ processes: 17, states: 14 })
    expect(loggedSeparately).toEqual([true, false, false, false, false])
    expect(dependOnReplicas).toEqual(["p0"])
    expect(lines).toEqual([
      expect.stringContaining(`4 states are lost: "p5" of "s", "p4" of "s", "p3" of "s" and 1 more`)
    ])
  }))
