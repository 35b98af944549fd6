/** Runs an effect, and collects its log lines. */
import { Effect, Logger } from "effect"

export const logged = <A, E, R>(
  effect: Effect.Effect<A, E, R>
): { readonly effect: Effect.Effect<A, E, R>; readonly lines: ReadonlyArray<string> } => {
  const lines: Array<string> = []
  const logger = Logger.make(({ message }) => void lines.push([message].flat().map(String).join(" ")))
  return { effect: Effect.provide(effect, Logger.layer([logger])), lines }
}
