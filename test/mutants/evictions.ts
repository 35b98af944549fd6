/** A fault for each rule of early eviction. */
import { edit, type Mutant } from "./mutant.ts"

const source = "src/membership/strict/eviction.ts"
const rules = "test/simulation/evictions/rules.long.test.ts"

export const evictionMutants: ReadonlyArray<Mutant> = [
  {
    id: "evict-ignores-port",
    what: "a free port proves nothing",
    rule: "eviction",
    edits: edit(source, "(yield* deathProofs.isAbandoned(presence.port))", "false"),
    test: [rules, "a node on the same"]
  },
  {
    id: "evict-without-proof",
    what: "a lost connection counts as a death",
    rule: "eviction",
    edits: edit(source, "(yield* deathProofs.isAbandoned(presence.port))", "true"),
    test: [rules, "a refused connection alone"]
  },
  {
    id: "evict-looks-once",
    what: "a port that closes after its connections waits for the next dials",
    rule: "eviction",
    edits: edit(source, "Effect.delay(examine, SECOND_CHECK_MS)", "Effect.void"),
    test: [rules, "a node on the same"]
  },
  {
    id: "evict-looks-late",
    what: "a lost connection starts no examination",
    rule: "eviction",
    edits: edit(source, "    this.examineMembers()\n", ""),
    test: [rules, "a node on the same"]
  },
  {
    id: "evict-never-repeats",
    what: "a member is examined only once",
    rule: "eviction",
    edits: edit(source, "this.#membersUnderExamination.delete(section)", "{}"),
    test: [rules, "an eviction is retried"]
  },
  {
    id: "evict-keeps-marker",
    what: "the marker of a dead node stays",
    rule: "eviction",
    edits: edit(source, "deathProofs.forget(port)", "undefined"),
    test: [rules, "a node on the same"]
  },
  {
    id: "evict-no-last-frame",
    what: "an exiting node sends no last frame",
    rule: "eviction",
    edits: edit(source, "() => this.#sendLastFrame()", "() => {}"),
    test: [rules, "a node's exit notice evicts"]
  },
  {
    id: "evict-while-connected",
    what: "a last frame evicts a node that is still connected",
    rule: "eviction",
    edits: edit(source, "this.#parts.transport.peers().map(({ boot, id }) => sectionId(id, boot))", ""),
    test: [rules, "a node's exit notice evicts"]
  },
  {
    id: "evict-by-visitor",
    what: "a visitor's last frame counts",
    rule: "eviction",
    edits: edit(source, "if (visitor === undefined) ", ""),
    test: [rules, "of a visitor"]
  },
  {
    id: "evict-exit-keeps-lease",
    what: "a node begins messages after its last frame",
    rule: "eviction",
    edits: edit(source, "    leaseClock.end()\n", ""),
    test: [rules, "begins no message"]
  },
  {
    id: "evict-exit-keeps-session",
    what: "a prevented exit doesn't end the session",
    rule: "eviction",
    edits: edit(source, "fork(later(1, onLost))", ""),
    test: [rules, "a prevented exit"]
  },
  {
    id: "evict-stale-frame",
    what: "a last frame also ends later leases",
    rule: "eviction",
    edits: edit(source, "this.#exitedLeases.get(section) === presence.lease", "this.#exitedLeases.has(section)"),
    test: [rules, "a prevented exit"]
  },
  {
    id: "evict-among-older",
    what: "a member without a presence doesn't prevent evictions",
    rule: "eviction",
    edits: edit(source, " || presences.includes(undefined)", ""),
    test: [rules, "without a presence"]
  },
  {
    id: "evict-without-lease",
    what: "a node without a lease evicts others",
    rule: "eviction",
    edits: edit(source, "!leaseClock.holds() || ", ""),
    test: [rules, "without a lease"]
  },
  {
    id: "evict-revokes-once",
    what: "a failed revocation is not repeated",
    rule: "eviction",
    edits: edit(source, "{ times: 3 }", "{ times: 0 }"),
    test: [rules, "an evicted node's lease"]
  },
  {
    id: "evict-no-grace",
    what: "a suspect has no time to answer",
    rule: "eviction",
    edits: edit(source, "yield* Effect.sleep(RENEWAL_DEADLINE_MS)", ""),
    test: [rules, "a killed node is evicted"]
  },
  {
    id: "evict-ignores-next-run",
    what: "a later run at the address clears a suspect",
    rule: "eviction",
    edits: edit(source, "boot > bootOf(section)", "false"),
    test: [rules, "a killed node is evicted if a new"]
  },
  {
    id: "evict-partial-option",
    what: "one member's option suffices",
    rule: "eviction",
    edits: edit(source, "presences.every(", "presences.some("),
    test: [rules, "without the option"]
  },
  {
    id: "evict-silent-port",
    what: "a dial that times out counts as refused",
    rule: "eviction",
    edits: edit(source, "orElse: () => Effect.succeed(false)", "orElse: () => Effect.succeed(true)"),
    test: [rules, "a silent port"]
  },
  {
    id: "evict-any-failure",
    what: "any failed dial counts as refused",
    rule: "eviction",
    edits: edit(source, 'reason === "Refused"', "true"),
    test: [rules, "a failed handshake"]
  },
  {
    id: "evict-never-connected",
    what: "a member is suspected without a lost connection",
    rule: "eviction",
    edits: edit(source, " && this.#disconnectedMembers.has(section)", ""),
    test: [rules, "never connected"]
  },
  {
    id: "evict-no-answer",
    what: "a suspect doesn't answer its mark",
    rule: "eviction",
    edits: edit(source, "else if (ownPresence.isSuspected) this.#renewPresence()", ""),
    test: [rules, "a suspect that reaches"]
  },
  {
    id: "evict-ignores-answer",
    what: "an eviction doesn't require an unchanged presence",
    rule: "eviction",
    edits: edit(source, "when: [{ key, modRevision: revision }],", ""),
    test: [rules, "a suspect that reaches"]
  },
  {
    id: "evict-answers-once",
    what: "a failed answer is not repeated",
    rule: "eviction",
    edits: edit(source, "times: 5", "times: 0"),
    test: [rules, "a suspect retries its refutation"]
  },
  {
    id: "evict-waits-for-mark",
    what: "a node that loses a peer renews only once",
    rule: "eviction",
    edits: edit(source, "fork(later(RENEWAL_DEADLINE_MS / 2, () => this.#renewPresence()))", ""),
    test: [rules, "a node that loses a peer"]
  },
  {
    id: "evict-reconnected",
    what: "a suspect that has reconnected is evicted",
    rule: "eviction",
    edits: edit(source, "    if (this.#connectedSections().has(section)) return\n", ""),
    test: [rules, "that reconnects"]
  },
  {
    id: "evict-marks-again",
    what: "each accuser replaces the mark",
    rule: "eviction",
    edits: edit(source, "= presence.isSuspected ?", "= false ?"),
    test: [rules, "a second accuser"]
  },
  {
    id: "evict-late-renewal",
    what: "a late renewal brings back a presence",
    rule: "eviction",
    edits: edit(source, "store.txn({ when, then:", "store.txn({ then:"),
    test: [rules, "a late write"]
  },
  {
    id: "evict-late-mark",
    what: "a late mark brings back a presence",
    rule: "eviction",
    edits: edit(source, "when: [{ key, modRevision: presence.revision }],", ""),
    test: [rules, "a late write"]
  },
  {
    id: "evict-unnoticed",
    what: "a node ignores the loss of its presence",
    rule: "eviction",
    edits: edit(source, "if (ownPresence === undefined) onLost()", "if (ownPresence === undefined) return"),
    test: [rules, "learns of its eviction"]
  }
]
