// Collections, versions and stored states. Checked by the compiler alone: nothing here runs.
import { type Effect, type Option, Schema, type Stream } from "effect"
import { Collection, Process, States, Sworm, Versions } from "@sworm/sworm"

type Equal<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false
const same = <A, B>(_: Equal<A, B>): void => {}

const V1 = Schema.Struct({ euros: Schema.Finite })
const V2 = Schema.Struct({ cents: Schema.Int })
const first = Versions.from(V1)
const versions = first.to(V2, ({ euros }) => ({ cents: 100 * euros }), ({ cents }) => ({ euros: cents / 100 }))

// @ts-expect-error: a step returns the next shape
first.to(V2, (before) => before)
// @ts-expect-error: a step gets the shape before it
versions.to(Schema.Int, ({ euros }) => euros)
// @ts-expect-error: down returns the shape before
first.to(V2, () => ({ cents: 0 }), (after) => after)
// @ts-expect-error: the list ends with the state
Process.make("Account", { state: V2, versions: first, protocol: [] })
// @ts-expect-error: versions need a state
Process.make("Account", { versions, protocol: [] })

const Account = Process.make("Account", { state: V2, versions, protocol: [] })
class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account], durable: true }) {}
const bookings = Collection.of(Account, "bookings", V2, { keys: "integer", versions })
const notes = Collection.of(Account, "notes", Schema.String)
declare const self: Process.Self<typeof V2.Type>
declare const other: Process.Self<string>

// @ts-expect-error: the list ends with the values
Collection.of(Account, "old", V2, { versions: first })
// @ts-expect-error: its keys are integers
bookings.get(self, "1")
// @ts-expect-error: keys are texts by default
notes.list(self, { after: 1 })
// @ts-expect-error: integers have no prefix
bookings.list(self, { prefix: "1" })
// @ts-expect-error: values have the latest shape
bookings.set(self, 1, { euros: 1 })
// @ts-expect-error: a process with another state
notes.clear(other)

const [found, states, entries] = [
  bookings.get(self, 1),
  States.stream(Bank, Account),
  States.entries(Bank, bookings, "ada")
]
same<typeof found, Effect.Effect<Option.Option<typeof V2.Type>>>(true)
same<Stream.Success<typeof states>, States.NamedState<typeof V2.Type>>(true)
same<Stream.Success<typeof entries>, Collection.CollectionEntry<number, typeof V2.Type>>(true)
