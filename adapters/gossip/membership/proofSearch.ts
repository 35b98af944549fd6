/**
 * Looks for a proof that a dead member's program has ended. Such a member has no vote, and causes no wait. There are two
 * proofs: a refused connection between two nodes on one loopback interface, and the abandoned port that the strict backends
 * also use. Any other refusal proves nothing, since a firewall, a sidecar or a closed tunnel can cause it.
 */
import { Effect, type Scope } from "effect"
import type { MemberPorts } from "../../../src/membership/backend.ts"
import { sectionOf } from "../../../src/membership/memberViews.ts"
import type { PortDescription } from "../../../src/protocol/rules/endedMembers.ts"
import { nodeOf, type SectionId } from "../../../src/protocol/rules/ids.ts"
import type { MemberRecord } from "../../../src/protocol/rules/members.ts"
import type { Transport } from "../../../src/Transport.ts"
import { forkInScope } from "../../../src/util/effect/forkInScope.ts"
import { DIAL_TIMEOUT_MS } from "./dialling.ts"

/**
 * The pauses before the attempts. An exiting program may close its connections before its port. The attempts are few,
 * because some systems also refuse connections once the backlog of a suspended program is full.
 */
const PAUSES_MS = [0, 50, 500, 5000]

export interface ProofSearchParts {
  readonly transport: Pick<Transport, "connect" | "deathProofs" | "isOnLoopback" | "network">
  readonly member: (id: string) => MemberRecord | undefined
  readonly onProof: (member: MemberRecord) => void
}

export interface ProofSearch extends MemberPorts {
  readonly onChanged: (member: MemberRecord, before: MemberRecord | undefined) => void
}

export const makeProofSearch = Effect.fnUntraced(function* (
  { member: memberOf, onProof, transport }: ProofSearchParts
): Effect.fn.Return<ProofSearch, never, Scope.Scope> {
  const fork = yield* forkInScope
  const { deathProofs, isOnLoopback = false, network = "" } = transport
  const loopback = isOnLoopback ? network : undefined
  const ports = new Map<SectionId, PortDescription>()

  const isRefused = (address: string): Effect.Effect<boolean> =>
    transport.connect(address).pipe(
      Effect.match({ onFailure: ({ reason }) => reason === "Refused", onSuccess: () => false }),
      Effect.timeoutOrElse({ duration: DIAL_TIMEOUT_MS, orElse: () => Effect.succeed(false) })
    )

  const hasEnded = Effect.fnUntraced(function* (address: string, port: PortDescription) {
    // The dial comes first, since the other proof binds the port for a moment, which a restarting node may need.
    if (loopback !== undefined && port.loopback === loopback && (yield* isRefused(address))) return true
    return deathProofs !== undefined && port.text !== undefined && (yield* deathProofs.isAbandoned(port.text))
  })

  /** Returns the current record of a boot, as long as that boot is dead without a proof. */
  const unproved = (section: SectionId): MemberRecord | undefined => {
    const member = memberOf(nodeOf(section))
    return member?.status === "dead" && sectionOf(member) === section && !member.confirmedStopped ? member : undefined
  }

  const search = Effect.fnUntraced(function* ({ address }: MemberRecord, section: SectionId, port: PortDescription) {
    for (const pauseMs of PAUSES_MS) {
      if (pauseMs > 0) yield* Effect.sleep(pauseMs)
      if (unproved(section) === undefined) return
      if (!(yield* hasEnded(address, port))) continue
      const member = unproved(section)
      if (member !== undefined) onProof(member)
      if (port.text !== undefined) deathProofs?.forget(port.text)
      return
    }
  })

  return {
    describeOwn: () => ({ loopback, text: deathProofs?.describePort() }),
    learn: (section, port) => {
      if (ports.has(section) || (port.loopback === undefined && port.text === undefined)) return
      for (const known of ports.keys()) {
        const member = memberOf(nodeOf(known))
        if (member === undefined || sectionOf(member) !== known) ports.delete(known)
      }
      ports.set(section, port)
    },
    onChanged: (member, before) => {
      const section = sectionOf(member)
      const port = ports.get(section)
      const wasUnproved = before?.boot === member.boot && before.status === "dead" && !before.confirmedStopped
      if (port === undefined || wasUnproved || unproved(section) === undefined) return
      // The search yields first, so that a proof never interrupts the changes that SWIM is still reporting.
      fork(Effect.andThen(Effect.yieldNow, search(member, section, port)))
    }
  }
})
