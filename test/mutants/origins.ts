/** Mutants of the web server: which pages it admits, and which streams it runs again. */
import { edit, type Mutant } from "./mutant.ts"

export const originMutants: ReadonlyArray<Mutant> = [
  {
    id: "origin-by-prefix",
    what: "an entry of `origins` admits origins that only begin like it",
    rule: "access",
    edits: edit("adapters/web/origins.ts", ': ""}$`, "iu")', ': ""}`, "iu")'),
    test: ["test/adapters/web/origins.test.ts", "An entry of origins admits"]
  },
  {
    id: "star-with-cookies",
    what: "a page that only the star admits calls with the cookies of its visitor",
    rule: "access",
    edits: edit(
      "adapters/web/requestGuard.ts",
      'trust === "anonymous" ? withoutCredentials(request) : request',
      "request"
    ),
    test: ["test/adapters/web/origins.test.ts", "The origin * admits every page, but"]
  },
  {
    id: "star-past-middleware",
    what: "such a page gets in although a middleware has seen those cookies",
    rule: "access",
    edits: edit("adapters/web/requestGuard.ts", " || hasUnfilteredCredentials", ""),
    test: ["test/adapters/web/origins.test.ts", "Under the origin *, the server's"]
  },
  {
    id: "forwarded-not-begun",
    what: "a handler's own `NotAllowed` is marked as a refusal over plain HTTP",
    rule: "at most once",
    edits: edit("adapters/web/httpStatuses.ts", " && !isDeclared(error)", ""),
    test: ["test/adapters/web/plainHttp.test.ts", "that no handler has seen"]
  },
  {
    id: "finished-stream-again",
    what: "an `EventSource` runs a finished stream again",
    rule: "at most once",
    edits: edit("adapters/web/serverSentEvents.ts", 'headers["last-event-id"] === FINISHED_ID', "false"),
    test: ["test/adapters/web/serverSentEvents.test.ts", "A finished stream is not run again"]
  }
]
