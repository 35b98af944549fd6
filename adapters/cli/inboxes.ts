/** Implements `sworm inboxes`, which shows inboxes and dead letters, and `sworm retry` and `sworm discard`. */
import { Effect, Option, Stream } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import type { DeadLetterLine } from "../observe/inboxes.ts"
import type { InboxSummary } from "../observe/inboxScan.ts"
import { CommandError, ExitCode, get, post, streamLines, type Target } from "./httpClient.ts"
import { type CommandBody, commonFlags, printingOutput } from "./options.ts"
import { green, table } from "./output.ts"

const inboxArgument = Argument.String("inbox").pipe(
  Argument.withDescription("The sworm and the process type, such as Billing/Account")
)
const optionalArgument = (name: string, description: string): Argument.Argument<string | undefined> =>
  Argument.String(name).pipe(
    Argument.withDescription(description),
    Argument.optional,
    Argument.map(Option.getOrUndefined)
  )
const nameArgument = optionalArgument("name", "The name of the receiver")

const refused = (message: string): CommandError =>
  new CommandError({ code: ExitCode.refused, message: asLine(message) })

const deadLetters = (inbox: string, name: string | undefined): Stream.Stream<DeadLetterLine, CommandError, Target> =>
  streamLines(`/dead-letters?${new URLSearchParams({ inbox, ...name !== undefined && { name } })}`).pipe(
    Stream.mapEffect((text) =>
      Effect.try({
        try: () => JSON.parse(text) as DeadLetterLine | { readonly error: string },
        catch: () => refused("The response is not from a node: check --url")
      })
    ),
    Stream.mapEffect((line) => "error" in line ? Effect.fail(refused(line.error)) : Effect.succeed(line))
  )

function* listInboxes(): CommandBody {
  const summaries = yield* get<ReadonlyArray<InboxSummary>>("/inboxes")
  const rows = summaries.map(({ deadLetters, error, failing, inbox, lagMs }) =>
    error === undefined ? [inbox, deadLetters, failing, Math.round(lagMs / 1000)] : [inbox, "?", "?", "?", error]
  )
  const text = rows.length === 0 ? "No node hosts an inbox" : table(["INBOX", "DEAD", "FAILING", "LAG (S)", ""], rows)
  return { json: summaries, text, isFailure: summaries.some(({ error }) => error !== undefined) }
}

function* listDeadLetters(inbox: string, name: string | undefined, limit: number): CommandBody {
  if (limit < 1) return yield* new CommandError({ code: ExitCode.usage, message: "--limit: give a number above 0" })
  const found = yield* Stream.runCollect(Stream.take(deadLetters(inbox, name), limit + 1))
  const [letters, hasMore] = [found.slice(0, limit), found.length > limit]
  const rows = letters.map(({ detail, id, name, reason, sinceMs, tag }) => {
    return [name, id, tag, reason, new Date(sinceMs).toISOString(), detail]
  })
  return {
    json: { deadLetters: letters, hasMore },
    text: rows.length === 0
      ? "There are no dead letters"
      : table(["NAME", "ID", "MESSAGE", "REASON", "SINCE", ""], rows),
    hint: hasMore ? "There are more: raise --limit, or give the name of a receiver" : undefined
  }
}

export const inboxes = Command.make(
  "inboxes",
  {
    ...commonFlags,
    inbox: Argument.optional(inboxArgument),
    name: nameArgument,
    limit: Flag.Int("limit").pipe(Flag.withDescription("The maximum number of results"), Flag.withDefault(100))
  },
  printingOutput(({ inbox, limit, name }) =>
    Option.isSome(inbox) ? listDeadLetters(inbox.value, name, limit) : listInboxes()
  )
).pipe(Command.withDescription("Lists the inboxes, or the dead letters of one inbox"))

const makeLetterAction = (action: "retry" | "discard", pastTense: string) =>
  Command.make(
    action,
    {
      ...commonFlags,
      inbox: inboxArgument,
      name: nameArgument,
      id: optionalArgument("id", "The id of the message"),
      all: Flag.Boolean("all").pipe(
        Flag.withDescription("Selects all dead letters of the inbox or receiver, except those with OutcomeUnknown"),
        Flag.withDefault(false)
      )
    },
    printingOutput(function* ({ all, id, inbox, name }) {
      if ((id !== undefined) === all) {
        return yield* new CommandError({ code: ExitCode.usage, message: "Give either a name and an id, or --all" })
      }
      let [count, skipped] = [0, 0]
      const resolve = (name: string, id: string) =>
        Effect.map(post<{ readonly done: boolean }>(`/${action}`, { inbox, name, id }), ({ done }) =>
          count += Number(done))
      if (id === undefined) {
        yield* Stream.runForEach(
          deadLetters(inbox, name),
          (letter) =>
            letter.reason === "OutcomeUnknown" ? Effect.sync(() => skipped++) : resolve(letter.name, letter.id)
        )
      } else if ((yield* resolve(name!, id)) === 0) return yield* refused(`"${name}" has no dead letter "${id}"`)
      return {
        json: { done: true, count, skipped },
        text: green(`${count} ${count === 1 ? "dead letter is" : "dead letters are"} ${pastTense}`),
        hint: skipped === 0
          ? undefined
          : `Skipped ${skipped} with OutcomeUnknown, which may have been handled. Check each receiver, then give the id`
      }
    })
  )

export const retry = makeLetterAction("retry", "queued again").pipe(
  Command.withDescription("Delivers dead letters again")
)
export const discard = makeLetterAction("discard", "discarded").pipe(
  Command.withDescription("Deletes dead letters without delivering them")
)
