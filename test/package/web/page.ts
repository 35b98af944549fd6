/** A page that calls, and shows the results as its title. `?url=` names another server than its own. */
import { Effect, Stream } from "effect"
import * as Remote from "@sworm/sworm/remote"
import { RoomApi } from "./room.ts"

const page = globalThis as unknown as {
  readonly location: { readonly search: string }
  readonly document: { title: string }
}
const url = new URLSearchParams(page.location.search).get("url") ?? "/rooms"

const program = Effect.gen(function* () {
  const room = (yield* Remote.connect(RoomApi, { url, connectTimeout: "5 seconds" }))("kitchen")
  const said = yield* room.Say({ text: "hello" })
  const { _tag: error } = yield* Effect.flip(room.Say({ text: "damn" }))
  // more than a browser's connections to a server over HTTP/1.1
  let streams = 0
  for (let stream = 0; stream < 8; stream++) {
    const count = Stream.tap(room.Count(), (n) => Effect.sync(() => n === 1 && streams++))
    yield* Effect.forkScoped(Stream.runDrain(count))
  }
  while (streams < 8) yield* Effect.sleep(10)
  const beside = yield* room.Say({ text: "beside" })
  return { said, error, streams, beside }
})

Effect.runFork(
  Effect.scoped(program).pipe(
    Effect.match({
      onFailure: (error) => typeof error === "string" ? error : error._tag,
      onSuccess: (results) => JSON.stringify(results)
    }),
    Effect.map((title) => page.document.title = title)
  )
)
