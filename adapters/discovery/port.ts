/** Validates the `port` option of sources. */
import { Effect } from "effect"
import { warn } from "../../src/util/log.ts"
import { check, never, type Rule } from "../../src/util/options/numericOptions.ts"

const portRule: Rule = {
  allowed: "a whole number from 1 to 65535",
  unit: "",
  accepts: (value) => Number.isInteger(value) && value >= 1 && value <= 65_535,
  isFatal: never
}

/**
 * Returns an effect that yields the port if it is valid. If the port is invalid, the effect logs a warning the first
 * time that it runs.
 */
export const checkedPort = (source: string, portOption: number | undefined): Effect.Effect<number | undefined> => {
  const { options: { port }, warnings } = check(source, { port: portOption }, { port: portRule })
  let pendingWarnings = warnings
  return Effect.suspend(() => {
    const messages = pendingWarnings
    pendingWarnings = []
    return Effect.as(Effect.forEach(messages, (message) => warn(message), { discard: true }), port)
  })
}
