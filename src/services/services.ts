/** The public services: Membership in this file, the others beside it. */
import { Context, Effect } from "effect"
import { Dispatch } from "../Dispatch.ts"
import { Handoff } from "../Handoff.ts"
import { Membership } from "../Membership.ts"
import { Registry } from "../Registry.ts"
import { Supervisor } from "../Supervisor.ts"
import { type ComparedMembership, differences } from "../util/differencesOf.ts"
import { InvalidInput, Unavailable } from "../SwormError.ts"
import type { Engine } from "./engine.ts"
import { handoffOf } from "./handoff.ts"
import { inside, insideOf, type InspectedMembership } from "./inspection/inside.ts"
import type { Members, Sections } from "../membership/backend.ts"
import { publicMember } from "../membership/views.ts"
import { AWAIT_SYNCED_MS } from "../membership/warming.ts"
import { registryOf } from "./registry.ts"
import { supervisorOf } from "./supervisor.ts"

/** The services that a backend provides. */
export type Services = Membership | Registry | Supervisor | Handoff | Dispatch

export const makeServices = (engine: Engine): Context.Context<Services> =>
  Context.make(Membership, membershipOf(engine)).pipe(
    Context.add(Registry, registryOf(engine)),
    Context.add(Supervisor, supervisorOf(engine)),
    Context.add(Handoff, handoffOf(engine)),
    Context.add(Dispatch, engine.core.parts.dispatch)
  )

// ---- Membership

const membershipOf = (engine: Engine): Membership => {
  const { comparing, core, leave } = engine
  const { members } = core.parts
  const internals: ComparedMembership & InspectedMembership = {
    get [differences]() {
      return comparing.differences
    },
    [inside]: insideOf(engine)
  }
  const membership: Membership = {
    self: Effect.sync(() => publicMember(members.self())),
    members: Effect.sync(() => members.everyone().map(publicMember).sort((a, b) => a.id < b.id ? -1 : 1)),
    changes: members.changes,
    awaitSynced: awaitSynced(engine),
    setLabels: (labels) => setLabels(members, labels),
    leave: core.shuttingDown(leave)
  }
  // inherited, since a copy by a user, which may have other methods, must not give access to this node
  return Object.assign(Object.create(internals) as typeof internals, membership)
}

const MAX_LABELS = 64
const MAX_LABEL_CHARACTERS = 4096

const setLabels = Effect.fnUntraced(function* (members: Members, labels: Readonly<Record<string, string>>) {
  const flat: ReadonlyArray<unknown> = Object.entries(labels).flat()
  if (!flat.every((text) => typeof text === "string")) {
    return yield* new InvalidInput({ what: "labels", detail: "each key and value must be a string" })
  }
  const characters = flat.join("").length
  if (flat.length > 2 * MAX_LABELS || characters > MAX_LABEL_CHARACTERS) {
    const detail = `${flat.length / 2} labels of ${characters} characters: give at most ${MAX_LABELS} of ` +
      `${MAX_LABEL_CHARACTERS} in all`
    return yield* new InvalidInput({ what: "labels", detail })
  }
  members.announce({ labels: { ...labels } })
})

/** Writes of other nodes that are stored here. */
const arrived = ({ replica }: Sections): number => {
  let writes = 0
  for (const [section, version] of replica.versions()) if (section !== replica.own) writes += version
  return writes
}

const awaitSynced = Effect.fnUntraced(function* ({ core: { parts, warming }, readiness }: Engine) {
  if (yield* warming.whileArriving(() => arrived(parts.sections))) return yield* readiness.awaited
  const outside = parts.members.outside?.()
  const detail = `not synced within ${AWAIT_SYNCED_MS} ms${outside === undefined ? "" : `: ${outside}`}`
  return yield* new Unavailable({ operation: "join the cluster", detail })
})
