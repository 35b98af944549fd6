/** Mutants of the list of durable names. */
import { edit, type Mutant } from "./mutant.ts"

const listing = "src/storage/names/listing.ts"
const merged = "test/engine/storage/names/listing.test.ts"

export const listingMutants: ReadonlyArray<Mutant> = [
  {
    id: "cold-names-unlisted",
    what: "on a strict backend, names in cold storage are not listed",
    rule: "lists",
    edits: edit("src/node/directory/directory.ts", "yield* this.#options.cold().coldNamesOnly(sworm)", ""),
    test: ["test/etcd/stored.test.ts", "has the order of UTF-8, pages, filters and counts"]
  },
  {
    id: "stored-data-listed",
    what: "a list has the store's data of a name, though the registry has later ones",
    rule: "lists",
    edits: edit(listing, "claimed(name) ?? known.get(name)", "known.get(name)"),
    test: [merged, "are merged in order, and the registry has the later data"]
  },
  {
    id: "sleeper-unlisted",
    what: "a name that falls asleep while the store is read is not listed",
    rule: "lists",
    edits: edit(listing, "[name, claimed(name)]", "[name, undefined]"),
    test: [merged, "miss no name that falls asleep while the store is read"]
  }
]
