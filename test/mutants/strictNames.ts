/** Mutants of a strict backend: of joining it, and of durable names beside it. */
import { edit, type Mutant } from "./mutant.ts"

const tests = "test/engine/storage/names/onStrictBackend.long.test.ts"
const wakes = "test/engine/storage/names/strictWakes.test.ts"
const firstCalls = "test/engine/storage/names/firstCalls.long.test.ts"
const copied = "test/adapters/etcd/copiedStore.long.test.ts"
const beside = "src/storage/names/strictBackendSync.ts"

export const strictNameMutants: ReadonlyArray<Mutant> = [
  {
    id: "copy-joins-original",
    what: "a node on a copy of the store calls the original's nodes",
    rule: "R13",
    edits: edit("src/membership/strict/session.ts", "if (!members.self().synced) yield*", "if (false) yield*"),
    test: [copied, "processes alone"]
  },
  {
    id: "returning-nodes-wait",
    what: "a node that has lost its lease waits until a member sees it",
    rule: "R13",
    edits: edit("src/membership/strict/session.ts", "if (!members.self().synced) yield*", "yield*"),
    test: [copied, "after a lost lease"]
  },
  {
    id: "joining-nodes-wait",
    what: "nodes that restart together wait until another sees them",
    rule: "R13",
    edits: edit("src/membership/strict/joinAdmission.ts", "!synced && id === peer.id", "false && id === peer.id"),
    test: [copied, "all restart"]
  },
  {
    id: "read-before-owning",
    what: "a registration reads the stored state before its node owns the name",
    rule: "sleep",
    edits: edit("src/registry/start.ts", "authority === undefined || directory.isClaimed(sworm, name)", "true"),
    test: [tests, "has its state read only by the node"]
  },
  {
    id: "first-response-before-claim",
    what: "the first caller of a new name gets its response before the store has the claim",
    rule: "R1",
    edits: edit(
      "src/messaging/calls/caller.ts",
      "Effect.flatMap(register, (isRegistered) => {",
      "Effect.flatMap(Effect.raceFirst(register, Effect.as(Fiber.await(fiber), true)), (isRegistered) => {"
    ),
    test: [firstCalls, "only once the registry entry is stored as well"]
  },
  {
    id: "committed-turn-denied",
    what: "a first call whose turn is committed fails with the error of its registration",
    rule: "R1",
    edits: edit("src/messaging/calls/caller.ts", "if (hasBegun) return", "if (hasBegun && isRegistered) return"),
    test: [firstCalls, "if the registration fails afterwards"]
  },
  {
    id: "first-call-outlives-caller",
    what: "the first call of a new name goes on after its caller has left",
    rule: "R1",
    edits: edit("src/messaging/calls/caller.ts", "(response, () => fiber.interruptUnsafe())", "(response, () => {})"),
    test: [firstCalls, "is interrupted as soon as its caller leaves"]
  },
  {
    id: "aliased-serves-before-claim",
    what: "a woken process serves before the store has granted its aliases, and is closed in the middle of a turn",
    rule: "sleep",
    edits: edit("src/membership/strict/authority.ts", " && !this.#parts.sections.awaitsAliases(key)", ""),
    test: [firstCalls, "doesn't disturb a concurrent wake"]
  },
  {
    id: "plain-call-acquires",
    what: "a call to an absent name writes to the store",
    rule: "sleep",
    edits: edit(
      "src/messaging/calls/caller.ts",
      "call.register === undefined ? undefined : message.type",
      "message.type"
    ),
    test: [firstCalls, "for a call without `ensure`"]
  },
  {
    id: "alias-stays-reserved",
    what: "a call by an alias keeps the alias as a name while its process wakes",
    rule: "sleep",
    edits: edit("src/storage/names/waker.ts", "found.name !== name || found.claim", "found.claim"),
    test: [firstCalls, "that turns out to be an alias"]
  },
  {
    id: "reservation-swept",
    what: "the sweep frees a name during its look-up",
    rule: "sleep",
    edits: edit("src/services/listeners.ts", " || waker.isLookingUp(sworm, name)", ""),
    test: [firstCalls, "keeps the name reserved during a slow look-up"]
  },
  {
    id: "running-name-acquired",
    what: "a late look-up acquires the name of a running process, above the epoch of its claim",
    rule: "sleep",
    edits: edit(
      "src/storage/names/waker.ts",
      "name)) return comingResult\n    const outcome",
      "name) && false) return comingResult\n    const outcome"
    ),
    test: [firstCalls, "doesn't reserve its name again"]
  },
  {
    id: "first-turn-locked",
    what: "a new life keeps the name's lock until the store has its claim",
    rule: "sleep",
    edits: edit(
      "src/registry/start.ts",
      "isLife === true) return started",
      "isLife === true) return this.#awaitAcceptance(started)"
    ),
    test: [firstCalls, "before the registry entry is stored"]
  },
  {
    id: "ends-refuse-starts",
    what: "the end of any name refuses the start of another",
    rule: "sleep",
    edits: edit("src/membership/strict/nameRules.ts", "if (!isNew) when.push", "when.push"),
    test: ["test/engine/membership/strict/commits.test.ts", "is acquired in one transaction"]
  },
  {
    id: "epoch-from-seen-revision",
    what: "a new name begins at the revision that its node has seen, which may precede its last end",
    rule: "sleep",
    edits: edit(
      "src/membership/strict/nameRules.ts",
      "Math.max(record.epoch, firstEpochOf(revision))",
      "record.epoch"
    ),
    test: ["test/engine/membership/strict/rules.long.test.ts", "each start has a higher epoch"]
  },
  {
    id: "old-tombstone-frees",
    what: "the tombstone of an earlier registration frees a name that waits for a node",
    rule: "sleep",
    edits: edit("src/membership/strict/sections.ts", " || !includesAll(registrations, claim.registrations)", ""),
    test: ["test/engine/membership/strict/lateTombstones.test.ts", "doesn't free a name that is registered"]
  },
  {
    id: "epochs-end-early",
    what: "epochs may be only a century above the clock, which a store passes after some million revisions",
    rule: "sleep",
    edits: edit("src/protocol/rules/claims.ts", "EPOCH = 9e15", "EPOCH = 3.2e12"),
    test: ["test/engine/membership/strict/agedStore.long.test.ts", "processes start, move, fail over"]
  },
  {
    id: "wake-not-forwarded",
    what: "a node takes a sleeping name that another is to run",
    rule: "sleep",
    edits: edit("src/storage/names/waker.ts", "if (target === node.id ||", "if (true ||"),
    test: [wakes, "costs two transactions on its home node"]
  },
  {
    id: "failed-wake-frees-name",
    what: "the backend forgets a woken name whose process has not started",
    rule: "sleep",
    edits: edit("src/supervisor/takeover.ts", "from?.successor !== node.section", "true"),
    test: [wakes, "has its name released immediately if it can't start"]
  },
  {
    id: "woken-name-absent",
    what: "a linearizable look-up misses a name whose claim is on its way",
    rule: "sleep",
    edits: edit("src/services/registry.ts", ".ref)) return RETRY", ".ref)) return { ref, guarantee: 'linearizable' }"),
    test: [wakes, "before its registry entry is stored"]
  },
  {
    id: "erasures-share-version",
    what: "the erasures of one transaction have one version, and the mark of one takes a later entry along",
    rule: "sleep",
    edits: edit(
      "src/membership/strict/storeMirror.ts",
      "return [key, version, undefined]",
      "return [key, to, undefined]"
    ),
    test: ["test/engine/membership/strict/storeMirror.test.ts", "was first deleted in a batch"]
  },
  {
    id: "option-not-asked",
    what: "names sleep although a member lacks the option",
    rule: "sleep",
    edits: edit(
      "src/messaging/requests/peers.ts",
      "options.letsSleep !== false",
      "true"
    ),
    test: [tests, "on one node, all processes wake"]
  },
  {
    id: "foreign-end-unstored",
    what: "the end of a name on a node without the store of names is not stored",
    rule: "sleep",
    edits: edit(beside, 'key.startsWith("n") ?', "false ?"),
    test: [tests, "doesn't come back"]
  },
  {
    id: "names-of-gossip-ignored",
    what: "a strict backend ignores the names that a cluster on gossip has stored",
    rule: "sleep",
    edits: edit(beside, "records.length > 0 ?", "false ?"),
    test: [tests, "keeps names, states and deletions"]
  },
  {
    id: "stale-claim-started",
    what: "a strict backend starts a name from a claim that is older than its record",
    rule: "sleep",
    edits: edit("src/storage/names/staleClaims.ts", "record === undefined || claims.length === 0", "true"),
    test: [tests, "process from an outdated registry entry"]
  }
]
