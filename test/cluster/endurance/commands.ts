/** The commands that the endurance run sends to its nodes. Each command is safe to retry. */
import type { Minutes } from "./shop.ts"
import type { Tallies, Tally } from "./tally.ts"

interface Command<Takes, Answers = unknown> {
  readonly takes: Takes
  readonly answers: Answers
}

interface Named {
  readonly name: string
}

interface Numbered {
  readonly number: number
}

interface Delayed {
  readonly afterMs: number
}

export interface Usage {
  /** The heap and the buffers, after a garbage collection. */
  readonly heapBytes: number
  readonly residentBytes: number
  /** The open file descriptors, which include all sockets. */
  readonly descriptors: number
}

export interface ShopCommands {
  readonly openLedger: Command<Named>
  readonly deposit: Command<Numbered>
  readonly transfer: Command<Numbered>
  readonly meter: Command<Numbered & Delayed>
  /** Cancels the message of `meter`, and returns its status. */
  readonly cancelMeter: Command<Numbered, string>
  readonly readLedger: Command<Named, Tallies>
  readonly addToCart: Command<Named & Numbered>
  readonly armCart: Command<Named & Numbered & Delayed>
  readonly armCartByInbox: Command<Named & Numbered & Delayed>
  readonly startOrder: Command<Numbered>
  /** Approves an order, and waits for its result. */
  readonly finishOrder: Command<Numbered, number>
  readonly openRoom: Command<Named>
  readonly readRoom: Command<Named, Minutes>
  readonly openDocument: Command<Named>
  readonly readDocument: Command<Named, Tally>
  readonly unregister: Command<Named>
  readonly usage: Command<null, Usage>
}
