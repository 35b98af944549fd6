/** Creates the public services. `Membership` is implemented here, and the other services in the neighbouring files. */
import { Effect } from "effect"
import type { Dispatch } from "../Dispatch.ts"
import type { Engine } from "../Engine.ts"
import type { Handoff } from "../Handoff.ts"
import type { Membership } from "../Membership.ts"
import type { Members, Sections } from "../membership/backend.ts"
import { AWAIT_SYNCED_MS } from "../membership/initialSync.ts"
import { withHold } from "../messaging/calls/heldDispatch.ts"
import { publicMember } from "../membership/memberViews.ts"
import type { Registry } from "../Registry.ts"
import type { Supervisor } from "../Supervisor.ts"
import { InvalidInput, Unavailable } from "../SwormError.ts"
import { withOrigin } from "../util/effect/serviceOrigins.ts"
import { type ComparedMembership, differences } from "../util/options/settingDifferences.ts"
import type { EngineParts } from "./engine.ts"
import { handoffOf } from "./handoff.ts"
import { type InspectedMembership, internalsKey, makeNodeInternals } from "./inspection/nodeInternals.ts"
import { registryOf } from "./registry.ts"
import { supervisorOf } from "./supervisor.ts"

/** The services that a backend provides. */
export type Services = Membership | Registry | Supervisor | Handoff | Dispatch

/** Creates all services together, because some of them also handle requests from other nodes. */
export const makeServices = (parts: EngineParts): Engine => {
  const origin = Symbol("engine")
  const { declaredFields, initialSync, readiness } = parts.core
  const dispatch = withHold(parts.core.parts.dispatch, initialSync.hold)
  return {
    membership: membershipOf(parts),
    registry: withOrigin(registryOf(parts), origin),
    supervisor: withOrigin(supervisorOf(parts), origin),
    handoff: handoffOf(parts),
    dispatch: withOrigin({ ...dispatch, declaredFields, isNodeReady: () => readiness.isReady }, origin)
  }
}

// ---- Membership

const membershipOf = (engine: EngineParts): Membership & ComparedMembership & InspectedMembership => {
  const { settingsCheck, core, leave } = engine
  const { closingSworms, members, processes } = core.parts
  const closeAndLeave = () => closingSworms.close([...processes.sworms()].map(({ id }) => id), leave)
  return {
    [differences]: () => settingsCheck.differences,
    [internalsKey]: makeNodeInternals(engine),
    self: Effect.sync(() => publicMember(members.self())),
    members: Effect.sync(() => members.everyone().map(publicMember).sort((a, b) => a.id < b.id ? -1 : 1)),
    changes: members.changes,
    awaitSynced: awaitSynced(engine),
    setLabels: (labels) => setLabels(members, labels),
    leave: core.shuttingDown(
      Effect.suspend(() => Effect.flatMapEager(engine.awaitCastsAsLastHost(), closeAndLeave))
    )
  }
}

const MAX_LABELS = 64
const MAX_LABEL_CHARACTERS = 4096

const setLabels = Effect.fnUntraced(function* (members: Members, labels: Readonly<Record<string, string>>) {
  const keysAndValues: ReadonlyArray<unknown> = Object.entries(labels).flat()
  if (!keysAndValues.every((text) => typeof text === "string")) {
    return yield* new InvalidInput({ what: "labels", detail: "each key and value must be a string" })
  }
  const characters = keysAndValues.join("").length
  if (keysAndValues.length > 2 * MAX_LABELS || characters > MAX_LABEL_CHARACTERS) {
    const detail = `${keysAndValues.length / 2} labels of ${characters} characters: give at most ${MAX_LABELS} of ` +
      `${MAX_LABEL_CHARACTERS} in all`
    return yield* new InvalidInput({ what: "labels", detail })
  }
  members.announce({ labels: { ...labels } })
})

/** Counts the writes of other nodes that have been replicated to this node. */
const countReplicatedWrites = ({ replica }: Sections): number => {
  let writes = 0
  for (const [section, version] of replica.versions()) if (section !== replica.own) writes += version
  return writes
}

const awaitSynced = Effect.fnUntraced(function* ({ core: { parts, initialSync, readiness } }: EngineParts) {
  if (yield* initialSync.awaitWhileReceiving(() => countReplicatedWrites(parts.sections))) {
    return yield* readiness.awaitReady
  }
  const exclusionReason = parts.members.outside?.()
  const detail = `not synced within ${AWAIT_SYNCED_MS} ms${exclusionReason === undefined ? "" : `: ${exclusionReason}`}`
  return yield* new Unavailable({ operation: "join the cluster", detail })
})
