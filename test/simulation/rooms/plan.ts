/** The script of a seed: what pages do in one room, which faults happen, and how the room and its nodes are set up. */
import { mix32 } from "../../../src/protocol/rules/hash.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import * as FaultScripts from "../../support/faultScripts.ts"

/** How a page reaches the server, and where it has its login. Only `"script"` doesn't run in a browser. */
export type ClientKind = "script" | "socket with cookie" | "http with cookie" | "http with token"

export interface Setup {
  /** The client of each seat. */
  readonly clients: ReadonlyArray<ClientKind>
  readonly backend: "gossip" | "strict"
  readonly nodes: ReadonlyArray<string>
  readonly graceMs: number
  readonly groupCommit: boolean
  readonly sleeps: boolean
  /** Whether the limits of replays and of slow clients are so low that clients reach them. */
  readonly isTight: boolean
  /** Whether all nodes are killed at the end, together with all pages. */
  readonly endsInBlackout: boolean
}

/** Pages use seats. A page that is closed, kicked or rejected frees its seat, and the seat's next operation opens a page. */
export const SEATS = 4

export interface Say {
  readonly kind: "say"
  readonly events: number
  readonly audience: "all" | "others" | "some"
  /** How the handler ends after its events. The caller of a handler that hangs gives up, which rolls the turn back. */
  readonly ending: "returns" | "lingers" | "hangs" | "dies"
}

export type PageAction =
  | Say
  | { readonly kind: "mood" | "kick" | "leave" | "reload" | "vanish" | "renewLogin" | "revokeLogin" | "switchUser" }
  /** A call that needs a login, but no connection. */
  | { readonly kind: "post" }
  /** The next user logs in, and the page calls `Remote.reconnect`. With `switchUser`, the page omits that call. */
  | { readonly kind: "reconnect"; readonly revokesLogin: boolean }
  /** The page opens further subscriptions, one every `gapMs`, and closes each after `lastsMs` if that is given. */
  | { readonly kind: "follow"; readonly views: number; readonly gapMs: number; readonly lastsMs: number | undefined }
  /** The socket breaks, silently or not, or delivers slowly, or the page is suspended. */
  | { readonly kind: "offline" | "silence" | "slow" | "suspend"; readonly forMs: number }

export type PageOperation = PageAction & { readonly seat: number }

export type Operation =
  | PageOperation
  /** A move goes to the node of its step. `killHost` and `stopHost` hit the node that runs the room. */
  | { readonly kind: "move" | "killHost" | "stopHost" | "killAll" | "deploy" | "breakCloseHook" }
  /** The node that runs the room loses its peers, or is suspended, for long enough that another node may take over. */
  | { readonly kind: "isolateHost" | "stallHost"; readonly forMs: number }
  /** A check of logins dies on all nodes, as it does while the database of logins is unavailable. */
  | { readonly kind: "failCheck"; readonly check: LoginCheck; readonly forMs: number }

export type LoginCheck = "allow" | "middleware"

export interface Plan {
  readonly seed: number
  readonly setup: Setup
  readonly script: FaultScripts.Script<Operation>
}

const FAULTS: ReadonlyArray<FaultScripts.FaultKind> = [...FaultScripts.faultKinds, "store", "store"]
/** A clock that jumps back delays the timer that closes connections, so longer jumps would only make runs longer. */
const MAX_JUMP_MS = 30_000
const ON_CLUSTER = ["move", "move", "killHost", "stopHost", "killAll", "deploy", "breakCloseHook"] as const
const ON_PAGE = ["kick", "leave", "reload", "reload", "vanish", "renewLogin", "revokeLogin", "switchUser"] as const
const ON_SOCKET = ["offline", "offline", "silence", "slow", "suspend"] as const
const IN_BROWSER = ["socket with cookie", "socket with cookie", "http with cookie", "http with token"] as const
/** More crashes would exceed the room's restart limit. */
const MAX_DEATHS = 2

export const planOf = (seed: number): Plan => {
  const dice = new FaultScripts.Dice(seededRandom(mix32(seed ^ 0x400d5)))
  const nodes = ["a", "b", "c"].slice(0, dice.pick([2, 3, 3]))
  // The other seeds spend their steps on the room itself, whose rarer races need streams that are seldom reopened.
  const hasBrowsers = seed % 3 !== 1
  const setup: Setup = {
    clients: Array.from({ length: SEATS }, (_, seat) => hasBrowsers && seat > 0 ? dice.pick(IN_BROWSER) : "script"),
    backend: seed % 2 === 0 ? "strict" : "gossip",
    nodes,
    graceMs: dice.pick([3000, 3000, 10_000, 10_000, 30_000]),
    groupCommit: dice.chance(0.5),
    sleeps: dice.chance(0.3),
    isTight: dice.chance(0.4),
    endsInBlackout: dice.chance(0.05)
  }
  const forMs = dice.pick([3000, 10_000, 25_000])
  const script = FaultScripts.storm<Operation>(dice, {
    nodes,
    forMs,
    kinds: dice.shuffled(FAULTS).slice(0, 1 + dice.below(3)),
    incidents: dice.below(4)
  }).map((step) =>
    "fault" in step && step.fault._tag === "Jump"
      ? { ...step, fault: { ...step.fault, byMs: step.fault.byMs % MAX_JUMP_MS } }
      : step
  )
  if (dice.chance(0.3)) {
    const operation = {
      kind: dice.pick(["isolateHost", "stallHost"] as const),
      forMs: dice.pick([8000, 16_000, 28_000])
    }
    const atMs = dice.below(3000)
    script.push({ atMs, node: "a", operation }, { atMs: atMs + operation.forMs, fault: { _tag: "Heal" } })
  }
  const untilMs = Math.max(forMs, ...script.map(({ atMs }) => atMs))
  /** Half of the steps closely follow another step, so that they meet its turn or its recovery. */
  const add = (count: number, make: () => Operation): void => {
    for (let left = count; left > 0; left--) {
      const isClose = script.length > 0 && dice.chance(0.5)
      const atMs = isClose ? dice.pick(script).atMs + dice.between(-10, dice.pick([20, 500])) : dice.between(0, untilMs)
      script.push({ atMs: Math.max(0, Math.round(atMs)), node: dice.pick(nodes), operation: make() })
    }
  }
  const seated = (action: PageAction): Operation => ({ ...action, seat: dice.below(SEATS) })
  let deaths = 0
  const ending = (): Say["ending"] =>
    dice.chance(0.06) && ++deaths <= MAX_DEATHS
      ? "dies"
      : dice.pick(["returns", "returns", "returns", "returns", "returns", "lingers", "lingers", "hangs"])

  add(dice.below(4), () => ({ kind: dice.pick(ON_CLUSTER) }))
  add(dice.below(6), () => seated({ kind: dice.pick(ON_PAGE) }))
  add(dice.below(4), () => seated({ kind: dice.pick(ON_SOCKET), forMs: dice.pick([0, 500, 5000, 15_000, 45_000]) }))
  add(5, () => seated({ kind: "mood" }))
  add(14, () =>
    seated({
      kind: "say",
      events: dice.pick([1, 1, 1, 2, 7]),
      audience: dice.pick(["all", "all", "others", "some"]),
      ending: ending()
    }))
  if (hasBrowsers) {
    add(dice.below(3), () => ({
      kind: "failCheck",
      check: dice.pick(["allow", "allow", "middleware"]),
      forMs: dice.pick([500, 5000, 20_000, 40_000])
    }))
    add(4, () =>
      seated({
        kind: "follow",
        views: dice.pick([1, 1, 2, 6]),
        gapMs: dice.pick([0, 30, 700]),
        lastsMs: dice.pick([20, 600, 5000, undefined])
      }))
    add(3, () => seated({ kind: "post" }))
    add(dice.below(5), () => seated({ kind: "renewLogin" }))
    add(dice.below(4), () => seated({ kind: "reconnect", revokesLogin: dice.chance(0.5) }))
  }
  return { seed, setup, script: FaultScripts.inOrder(script) }
}
