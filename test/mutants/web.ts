/** Faults in the typed client, and in the server's handling of its calls. */
import { edit, type Mutant } from "./mutant.ts"

const http = "adapters/remote/http.ts"
const calls = "adapters/web/calls.ts"
const once = "test/adapters/web/virtual/once.test.ts"
const rights = "test/adapters/web/virtual/rights.test.ts"
const guarded = "test/engine/process/views/middleware.test.ts"

export const webMutants: ReadonlyArray<Mutant> = [
  {
    id: "status-as-refusal",
    what: "the client takes a proxy's 503 for a call that has not begun, and repeats it",
    rule: "at most once",
    edits: edit(http, "headers.get(NOT_BEGUN_MARK.header) !== NOT_BEGUN_MARK.value", "status !== 503"),
    test: [once, "without Sworm's not-begun header"]
  },
  {
    id: "last-attempt-counts",
    what: "a call over HTTP that may have run is reported as not executed if its repetition finds no server",
    rule: "at most once",
    edits: edit(http, "request.mayHaveRun ||= outcome.mayHaveRun", "request.mayHaveRun = outcome.mayHaveRun"),
    test: [once, "keeps mayHaveRun when its retries"]
  },
  {
    id: "restart-clears-doubt",
    what: "a call that may have run is reported as not executed if the next server leaves",
    rule: "at most once",
    edits: edit(
      "adapters/remote/webSocket.ts",
      "if (!isRestart) entry.request.mayHaveRun = true",
      "entry.request.mayHaveRun = !isRestart"
    ),
    test: [once, "when the next server leaves"]
  },
  {
    id: "refusal-clears-doubt",
    what: "a call that may have run fails with the refusal of its repetition",
    rule: "at most once",
    edits: edit("adapters/remote/sender.ts", "mayHaveRun && isKeyed &&", "mayHaveRun && !isKeyed &&"),
    test: [once, "keeps mayHaveRun when its retry"]
  },
  {
    id: "allow-reorders",
    what: "calls of a connection begin in the order in which `allow` answers",
    rule: "order",
    edits: edit(
      calls,
      "yield* isReadOnly && isOfSingleUser(call) ?",
      "if (isCreate) yield* isReadOnly && isOfSingleUser(call) ?"
    ),
    test: [once, "when allow waits"]
  },
  {
    id: "allow-asked-once",
    what: "a view goes on after `allow` has withdrawn the right",
    rule: "access",
    edits: edit(calls, "failWhenRevoked(rules, call, recheckEvery)", "Effect.never"),
    test: [rights, "a view and a stream end within"]
  },
  {
    id: "list-shows-all",
    what: "a list has names that `allow` refuses",
    rule: "access",
    edits: edit("adapters/web/listNames.ts", "(yield* isVisible(name))", "true"),
    test: ["test/adapters/web/virtual/names.test.ts", "comes page by page"]
  },
  {
    id: "view-unguarded",
    what: "a view is shown before its middleware has admitted the follower",
    rule: "access",
    edits: edit(
      "src/process/messages/middleware.ts",
      "Stream.unwrap(Effect.as(checkAccess, ",
      "Stream.unwrap(Effect.as(Effect.void, "
    ),
    test: [guarded, "checks each follower by its own headers"]
  },
  {
    id: "view-guarded-once",
    what: "a view goes on after its middleware has withdrawn the right",
    rule: "access",
    edits: edit("src/process/messages/middleware.ts", "Stream.interruptWhen(frames, recheckForever)", "frames"),
    test: [guarded, "ends for a follower whose access is revoked"]
  }
]
