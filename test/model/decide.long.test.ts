// Nightly only.
// The product decides about a name as the model's rules do, in every state that random walks reach.
import { assert, describe, it } from "@effect/vitest"
import { type Claim as ProductClaim, type NameEntry, viewOf } from "../../src/protocol/rules/claims.ts"
import { decide } from "../../src/protocol/rules/decide.ts"
import { claimId as productId, continuationOf, toLapseMarker } from "../../src/protocol/rules/ids.ts"
import { homeOf } from "./claims.ts"
import { actionsOf, apply } from "./environment.ts"
import { randomOf } from "./explore.ts"
import { stepsOf } from "./rules.ts"
import {
  bootOf,
  type Claim,
  epochOfClaim,
  initial,
  isGone,
  lapsedIn,
  MAX_ORIGINS,
  type Node,
  nodeOf,
  NODES,
  type Section,
  type SectionId,
  sectionId,
  sectionOfClaim,
  type State
} from "./state.ts"
import { allRules } from "./switches.ts"
import { strainNames, worldOf } from "./worlds.ts"

const WALKS = "Deno" in globalThis || "Bun" in globalThis ? 60 : 400
const STEPS = 60

const nameOf = (section: SectionId): string => `${bootOf(section)}/${nodeOf(section)}`
const sectionOf = (name: string): SectionId => sectionId(Number(name.split("/")[1]), Number(name.split("/")[0]))
const ORIGINS = Array.from({ length: MAX_ORIGINS }, (_, at) => `1/${at}/x`)
const registrations = ({ continuations }: State, bits: number): Array<string> =>
  [...ORIGINS, ...continuations.map(([origin, epoch]) => continuationOf(ORIGINS[Math.log2(origin)]!, epoch))]
    .filter((_, at) => (bits & (1 << at)) !== 0)

const claimOf = (s: State, { epoch, life, merged, mode, regs, start, successor }: Claim): ProductClaim => ({
  epoch,
  start,
  registrations: registrations(s, regs),
  mode,
  merged: merged.map((id) => productId(epochOfClaim(id), nameOf(sectionOfClaim(id)))),
  continuity: life,
  spec: { type: "Thing", args: null, restart: "transient" },
  metadata: undefined,
  groups: [],
  successor: successor === 0 ? undefined : nameOf(successor)
})

/** The model has no leases, so each of its lapses is that of a failure. */
const entryOf = (s: State, { claim, deletedIds, tombEpoch }: Section): NameEntry => ({
  claim: claim === undefined ? undefined : claimOf(s, claim),
  tombstone: deletedIds === 0 ? undefined : {
    registrations: [...registrations(s, deletedIds), ...registrations(s, lapsedIn(deletedIds)).map(toLapseMarker)],
    epoch: tombEpoch,
    reason: s.ghost.failed.length > 0 ? "GivenUp" : "Unregistered"
  }
})

const decided = (s: State, node: Node): string => {
  const entries = [...node.sections].filter(([, { claim, deletedIds }]) => claim !== undefined || deletedIds !== 0)
    .map(([id, section]) => [nameOf(id), entryOf(s, section)] as const)
  const status = node.copy?.status ?? "no"
  const decision = decide(viewOf(entries), entries.find(([id]) => id === nameOf(node.section))?.[1], {
    self: nameOf(node.section),
    isGone: (section) => isGone(node, sectionOf(section)),
    isHome: () => homeOf(node) === node.id && node.synced,
    running: status === "closing" ? "frozen" : status,
    handoffSourceSection: node.copy === undefined || node.copy.from === 0 ? undefined : nameOf(node.copy.from)
  })
  return decision?._tag ?? "nothing"
}

/** The product's decision for each step of the model. */
const TAGS: ReadonlyArray<readonly [label: RegExp, tag: string]> = [
  [/^R3 end descendants/, "EndDescendants"],
  [/^R3 continue/, "Reregister"],
  [/^R3 stop/, "Stop"],
  [/^R4 renew|^R5|^R6 go live above/, "Renew"],
  [/^R[46] take over/, "TakeOver"],
  [/^R6 resume/, "Resume"],
  [/^R6 withdrawn|^R7 close/, "Close"],
  [/^R6 go live/, "GoLive"],
  [/^R7/, "Settle"],
  [/^R8/, "Erase"]
]

const ruled = (s: State, id: number): string => {
  const labels = stepsOf(s, id).map(({ label }) => label).filter((label) => !/^R(9|10|6 keep)/.test(label))
  const tags = new Set(labels.map((label) => TAGS.find(([pattern]) => pattern.test(label))?.[1] ?? label))
  return tags.size === 0 ? "nothing" : [...tags].join()
}

describe("the protocol's model and its implementation", () => {
  it(`make the same decisions in ${WALKS} random walks`, { timeout: 120_000 }, () => {
    let count = 0
    for (let seed = 1; seed <= WALKS; seed++) {
      const random = randomOf(seed)
      let s = initial(worldOf(strainNames[seed % strainNames.length]!, allRules))
      const history: Array<string> = []
      for (let at = 0; at < STEPS; at++) {
        const steps = actionsOf(s)
        if (steps.length === 0) break
        const step = steps[Math.floor(random() * steps.length)]!
        s = apply(s, step)
        history.push(step.label)
        for (const id of NODES) {
          const node = s.nodes[id]!
          // `decide` isn't called while a move is in progress
          if (!node.up || node.copy?.move !== undefined) continue
          const [product, model] = [decided(s, node), ruled(s, id)]
          count++
          // the model has one more condition: every member has seen the claim, or the surviving copy can be reached
          if (model === "nothing" && (product === "Erase" || product === "Settle")) continue
          assert.strictEqual(product, model, [`node ${id}`, ...history].join("\n"))
        }
      }
    }
    assert.isAbove(count, 1000)
  })
})
