/** The services of other companies: a bot and a payment provider. */
import { Context, Effect, Layer, Schedule, Stream } from "effect"

export class Outside extends Context.Service<Outside, {
  /** The bot's answer, word by word. */
  readonly answer: (question: string) => Stream.Stream<string, string>
  /** Charges once for each key, however often it is called. */
  readonly charge: (key: string, tenant: string, cents: number) => Effect.Effect<void, string>
}>()("Outside") {}

export const Pretended = Layer.succeed(Outside)({
  answer: () => Stream.schedule(Stream.make("Have ", "you ", "restarted ", "it?"), Schedule.spaced("100 millis")),
  charge: (_, tenant, cents) => Effect.log(`${tenant} pays ${cents} cents`)
})
