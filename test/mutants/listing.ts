/** Mutants of the operations that have to find all names: lists, messages to groups, and the searches for timers. */
import { edit, type Mutant } from "./mutant.ts"

const listing = "src/storage/names/nameLister.ts"
const merged = "test/engine/storage/names/nameLister.test.ts"
const directory = "src/node/directory/directory.ts"
const orders = "test/engine/node/directory/sortedNameCache.test.ts"
const storeHosts = "src/storage/names/storeHosts.ts"
const silentHosts = "test/engine/storage/names/silentHosts.test.ts"
const groupMessages = "src/messaging/calls/groupMessages.ts"
const dueNames = "src/storage/names/dueNames.ts"
const overdue = "test/engine/storage/names/overdueNames.long.test.ts"
const cronJobs = "test/engine/storage/names/cronJobs.long.test.ts"

export const listingMutants: ReadonlyArray<Mutant> = [
  {
    id: "cold-names-unlisted",
    what: "on a strict backend, names in cold storage are not listed",
    rule: "lists",
    edits: edit(directory, "of this.#coldStorage.keys()", "of []"),
    test: ["test/adapters/etcd/stored.test.ts", "is sorted by UTF-8, and supports pages, filters"]
  },
  {
    id: "stored-data-listed",
    what: "a list has the store's data of a name, though the registry has later ones",
    rule: "lists",
    edits: edit(listing, "claimedEntry(name) ?? entriesByName.get(name)", "entriesByName.get(name)"),
    test: [merged, "and the store in order, and prefers the registry's data"]
  },
  {
    id: "sleeper-unlisted",
    what: "a name that falls asleep while the store is read is not listed",
    rule: "lists",
    edits: edit(listing, "[name, claimedEntry(name)]", "[name, undefined]"),
    test: [merged, "misses no process that falls asleep while the store is read"]
  },
  {
    id: "thawed-name-unlisted",
    what: "a name that is new, or leaves cold storage while the order is built, is not listed",
    rule: "lists",
    edits: edit(directory, "this.sortedNames.add(sworm.id, slot.name)", ""),
    test: [orders, "whatever changes during its build"]
  },
  {
    id: "order-misses-join",
    what: "the order of a group doesn't follow changes of its members",
    rule: "lists",
    edits: edit(directory, "groupsBefore, groupsOf(slot))", "groupsBefore, groupsBefore)"),
    test: [orders, "whatever changes during its build"]
  },
  {
    id: "arrived-name-unlisted",
    what: "a name that goes to cold storage as it arrives is not listed",
    rule: "lists",
    edits: edit(directory, " || sortedNames.has(sworm) ?", " ?"),
    test: ["test/engine/node/directory/coldLists.long.test.ts", "since the previous listing"]
  },
  {
    id: "order-kept-forever",
    what: "the order of names is never dropped",
    rule: "lists",
    edits: edit(listing, "this.#dropUnusedSortOrders(fork)", ""),
    test: [merged, "memory only while they are needed"]
  },
  {
    id: "one-host-asked",
    what: "a node without a store asks only one host",
    rule: "lists",
    edits: edit(storeHosts, "Math.min(hosts.length, MAX_ASKED_HOSTS)", "1"),
    test: [silentHosts, "asks the next host whether a name exists"]
  },
  {
    id: "silent-host-asked-first",
    what: "every page waits for the same silent host",
    rule: "lists",
    edits: edit(storeHosts, "this.#preferredHosts.set(body.sworm, idAt(attempt + 1))", ""),
    test: [silentHosts, "asks the next host for a list of processes"]
  },
  {
    id: "exists-needs-registrar",
    what: "on a strict backend, exists fails while the registrar of the name is silent",
    rule: "lists",
    edits: edit("src/registry/lookups.ts", "onFailure: withoutRegistrar", "onFailure: () => tryAgain"),
    test: [silentHosts, "node that coordinates that name"]
  },
  {
    id: "sleeper-denied",
    what: "under runSync, exists says that a sleeping process doesn't exist",
    rule: "lists",
    edits: edit("src/services/registry.ts", "return yield* unavailable(CANNOT_WAIT_DETAIL)", "return false"),
    test: ["test/engine/storage/names/existing.long.test.ts", "under runSync"]
  },
  {
    id: "unlisted-members-hidden",
    what: "multicall has no result for the members that it can't list",
    rule: "groups",
    edits: edit(groupMessages, "if (whyIncomplete === undefined) return []", "return []"),
    test: ["test/engine/storage/names/groups.test.ts", "the results of the known members"]
  },
  {
    id: "waiting-member-left-out",
    what: "publish omits the members of a sworm that is not durable while they wait for a node",
    rule: "groups",
    edits: edit(groupMessages, "sendAll([...runningNames, ...names])", "sendAll(runningNames)"),
    test: ["test/conformance/memory.long.test.ts", "include a member that waits for a node"]
  },
  {
    id: "stop-hook-awaits-members",
    what: "a stop hook waits for the members that its node has closed before",
    rule: "groups",
    edits: edit(groupMessages, 'from?.status === "closed"', "false"),
    test: ["test/engine/registry/groupMessages.test.ts", "delay the stop hooks of the last node"]
  },
  {
    id: "only-keeper-wakes",
    what: "only one host wakes due names",
    rule: "timers",
    edits: edit(dueNames, "!isHome && this.#waker.wakingHostOfName(sworm, name)?.id !== node.id", "true"),
    test: [overdue, "both sides of a network partition"]
  },
  {
    id: "home-needs-waker",
    what: "the home of a due name depends on a waker that can't reach the database",
    rule: "timers",
    edits: edit(dueNames, "{ isHome: pending.isHome }", "{}"),
    test: [overdue, "fire on the only host that reaches the database"]
  },
  {
    id: "new-share-passed-over",
    what: "a host doesn't look again at the overdue names of a host that has left",
    rule: "timers",
    edits: edit(
      dueNames,
      "currentSearch !== undefined && currentSearch.wakers === wakers",
      "currentSearch !== undefined"
    ),
    test: [overdue, "that should wake them has left"]
  },
  {
    id: "batch-jobs-forgotten",
    what: "ensureAll doesn't remember its cron jobs",
    rule: "timers",
    edits: edit("src/messaging/calls/batchMethods.ts", "registry.stored?.found?.(sworm, exit.value.name)", "return"),
    test: [cronJobs, "are woken when a host leaves"]
  },
  {
    id: "sleeping-job-forgotten",
    what: "a cron job that falls asleep before its batch is complete is not remembered",
    rule: "timers",
    edits: edit("src/storage/names/cronJobs.ts", "stored?.claim", "undefined"),
    test: [cronJobs, "fallen asleep before their batch"]
  }
]
