/** Starts the application inside one request, and then lets several users start its shared code at the same time. */
import { type Context, Effect, Fiber, Layer, type Scope, Stream } from "effect"
import { DurableDeferred } from "effect/workflow"
import { createServer } from "node:http"
import { Index } from "@sworm/sworm"
import * as Projection from "@sworm/sworm/projection"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import * as Yjs from "@sworm/sworm/yjs"
import { untilResult } from "../../workflow/support.ts"
import { listen } from "../hosts/servers.ts"
import * as App from "./app.ts"
import { countOf, currentUser, sightings, STARTER, USERS } from "./sightings.ts"

const { Board, Boards } = App

const as = <A, E, R>(who: string, effect: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Effect.contextWith((services: Context.Context<R>) =>
    Fiber.join(currentUser.run(who, () => Effect.runForkWith(services)(effect)))
  )

const asUsers = <A, E, R>(request: (who: string) => Effect.Effect<A, E, R>) =>
  Effect.forEach(USERS, (who) => as(who, Effect.suspend(() => request(who))), { concurrency: "unbounded" })

const until = (holds: () => boolean, what = String(holds)): Effect.Effect<void> => {
  const poll: Effect.Effect<void> = Effect.suspend(() => holds() ? Effect.void : Effect.delay(poll, 10))
  return Effect.timeoutOrElse(poll, {
    duration: "20 seconds",
    orElse: () => Effect.die(`never: ${what}; seen: ${JSON.stringify(sightings)}`)
  })
}

/** Runs an action, and waits until each place has looked this many more times. */
const untilLooks = Effect.fnUntraced(
  function* (places: ReadonlyArray<string>, times: number, action: Effect.Effect<void, unknown> = Effect.void) {
    const earlier = places.map(countOf)
    yield* action
    yield* until(() => places.every((place, at) => countOf(place) >= earlier[at]! + times), places.join())
  }
)

const useProcesses = Effect.gen(function* () {
  const boards = yield* Boards
  yield* asUsers((who) => boards.ensure(Board, who, {}).Add({ who }))
  // Idle processes handle these calls immediately, so all handlers fork in the same turn of the scheduler.
  yield* asUsers((who) => boards.client(Board, who).Add({ who }))
  yield* asUsers((who) => boards.ensure(Board, "team", {}).Add({ who }))
  yield* as("ada", boards.client(Board, "team").Schedule())
  yield* asUsers((who) =>
    Effect.all([
      Stream.runHead(boards.follow(App.Total, "team")),
      Stream.runDrain(Index.find(Boards, App.byTotal)),
      Projection.caughtUp(Boards, App.Report),
      App.BoardInbox.send("team", "Note", { place: "inbox's message" }, { id: who })
    ])
  )
  yield* as("bo", Effect.andThen(Projection.rebuild(Boards, App.Report), Projection.caughtUp(Boards, App.Report)))
  yield* as("cy", App.singletonExit.open)
  yield* as("ada", boards.register("notes", App.Doc, {}))
  yield* asUsers((who) => Yjs.edit(boards.client(App.Doc, "notes"), (doc) => doc.getText().insert(0, who)))
})

/** Each user starts an execution, and another user resumes it. */
const useWorkflows = Effect.gen(function* () {
  const ids = yield* asUsers((key) => App.Order.execute({ key }, { discard: true }))
  yield* Effect.forEach(ids, (id) => untilResult(App.Order, id, "Suspended"))
  yield* asUsers((who) => {
    const executionId = ids[(USERS.indexOf(who) + 1) % USERS.length]!
    const token = DurableDeferred.tokenFromExecutionId(App.Approval, { workflow: App.Order, executionId })
    return DurableDeferred.succeed(App.Approval, { token, value: undefined })
  })
  yield* Effect.forEach(ids, (id) => untilResult(App.Order, id, "Complete"))
})

type Connect = (who: string) => Effect.Effect<Remote.ConnectOptions, never, Scope.Scope>

interface Page {
  readonly client: { readonly close: () => Promise<void> }
  readonly closers: ReadonlyArray<() => void>
  readonly views: ReadonlyArray<Remote.ViewStore<number, unknown>>
}

/** Each user follows the same query, views and room, and stays for several rechecks. */
const usePages = Effect.fnUntraced(function* (name: string, connect: Connect) {
  const boards = yield* Boards
  const board = boards.ensure(Board, name, {})
  yield* as("ada", board.Add({ who: "ada" }))
  const pages: Array<Page> = []
  for (const who of USERS) {
    const client = Remote.client(App.api, { ...yield* connect(who), headers: { authorization: who } })
    const views = [App.Total, App.Guarded].map((view) => client.boards.view(view as typeof App.Total, name))
    const stores = [client.titles.view(App.api.titles.view, name), client.boards.join(name), ...views]
    const closers = stores.map((store) => store.subscribe(() => {}))
    yield* until(() => stores.every((store) => store.getSnapshot().connection === "live"))
    pages.push({ client, closers, views })
  }
  yield* asUsers((who) => board.Add({ who }))
  const views = pages.flatMap(({ views }) => views)
  yield* until(() => views.every((view) => view.getSnapshot().value === 1 + USERS.length))
  const checks = [
    "allow of a query",
    "allow of join",
    "allow of Total",
    "middleware of ~Owner",
    "middleware of Guarded"
  ]
  yield* untilLooks(["query's read", ...checks.flatMap((check) => USERS.map((who) => `${check} for ${who}`))], 12)
  const leave = Effect.sync(() => pages[0]!.closers.forEach((close) => close()))
  yield* untilLooks(["room's close (Left) for ada"], 1, leave)
  yield* untilLooks(["room's close (Kicked) for cy"], 1, as("bo", board.KickAll()))
  yield* Effect.forEach(pages, ({ client }) => Effect.promise(() => client.close()))
})

const useServers = Effect.gen(function* () {
  const [web, handle] = yield* as(STARTER, Effect.all([Web.handlers(App.Routes), Web.fetchHandler(App.Routes)]))
  // Each user has a server, whose login middleware enters that user's context.
  const serverFor = (protocol: "http" | "websocket"): Connect => (who) => {
    const server = createServer((...args) => currentUser.run(who, web.listener, ...args))
      .on("upgrade", (...args) => currentUser.run(who, web.upgrade, ...args))
    return Effect.map(Effect.promise(() => listen(server)), ({ port }) => ({
      url: `http://127.0.0.1:${port}/api`,
      protocol
    }))
  }
  yield* usePages("over HTTP", serverFor("http"))
  yield* usePages("over WebSockets", serverFor("websocket"))
  globalThis.fetch = (url, init) => {
    const request = new Request(url, init)
    return currentUser.run(new URL(request.url).hostname.replace(".test", ""), handle, request)
  }
  yield* usePages("fetched", (who) => Effect.succeed({ url: `http://${who}.test/api`, protocol: "http" }))
})

const LATE_PLACES = ["cron", "singleton", "inbox's message", "document's onChange"]

/** Leaves the node running, since the program exits afterwards. */
export const runRequests = (): Promise<void> =>
  new Promise((resolve, reject) =>
    Effect.gen(function* () {
      const node = yield* as(STARTER, Layer.build(App.NodeLayer))
      yield* Effect.provideContext(Effect.all([useProcesses, useWorkflows, useServers]), node)
      yield* until(() => LATE_PLACES.every((place) => countOf(place) > 0))
    }).pipe(
      Effect.matchCause({ onSuccess: resolve, onFailure: (cause) => reject(new Error(String(cause))) }),
      Effect.andThen(Effect.never),
      Effect.scoped,
      Effect.runFork
    )
  )
