/** The amount of work in the endurance run, which the workload offers and the judge expects. */
import type { Kind } from "./tally.ts"

export const LEDGERS: ReadonlyArray<string> = Array.from({ length: 12 }, (_, at) => `ledger-${at}`)

/** The room that is never deleted. One guest stays in it for the whole run. */
export const LOBBY = "lobby"

/** The document that is never deleted. Two editors have it open for the whole run. */
export const HANDBOOK = "handbook"

/** The processes that exist for the whole run. */
export const PERMANENT: ReadonlyArray<string> = [...LEDGERS, LOBBY, HANDBOOK]

/** The time between the beginnings of two visits of each kind. */
export const EVERY_MS = {
  deposit: 500,
  transfer: 2000,
  message: 2000,
  cancellation: 10_000,
  cart: 2000,
  order: 4000,
  lobby: 5000,
  meeting: 10_000,
  handbook: 500,
  draft: 20_000
} as const
export const CALLS_PER_CART = 2
export const LINES_PER_GUEST = 3
export const GUESTS_PER_MEETING = 2
export const EDITORS_PER_DOCUMENT = 2
export const EDITS_PER_DRAFT = 6

const perMinute = (visit: keyof typeof EVERY_MS): number => 60_000 / EVERY_MS[visit]

/** The operations that the clients offer in a minute. */
export const OFFERED: Readonly<Record<Kind, number>> = {
  calls: perMinute("deposit") + CALLS_PER_CART * perMinute("cart"),
  timers: perMinute("cart"),
  sends: perMinute("transfer") + perMinute("cart"),
  messages: perMinute("message"),
  workflows: perMinute("order"),
  lines: LINES_PER_GUEST * (perMinute("lobby") + GUESTS_PER_MEETING * perMinute("meeting")),
  edits: perMinute("handbook") + EDITS_PER_DRAFT * perMinute("draft"),
  returns: 0
}
