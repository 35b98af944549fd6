/** A node without a secret, which prints its address and runs until it is stopped. */
import { Effect } from "effect"
import { open } from "./support.ts"

await Effect.runPromise(Effect.scoped(
  Effect.flatMap(open(), ({ address }) => Effect.andThen(Effect.sync(() => console.log(address)), Effect.never))
))
