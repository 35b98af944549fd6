/** Forgets expired answers to messages with a key, also those of processes that get no further messages. */
import type { Effect } from "effect"
import { expireAnswers, type Remembering } from "./keyedCalls.ts"
import { polling } from "../util/loops.ts"

const LOOK_MS = 60_000

export const makeAnswerExpiry = (fork: (effect: Effect.Effect<void>) => void): (process: Remembering) => void => {
  const processes = new Set<Remembering>()
  const poll = polling(LOOK_MS, () => processes.size > 0, () => {
    for (const process of processes) {
      if (process.status === "closed" || !expireAnswers(process)) processes.delete(process)
    }
  })
  return (process) => {
    processes.add(process)
    poll(fork)
  }
}
