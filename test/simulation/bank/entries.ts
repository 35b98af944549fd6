/**
 * The entries of an account's books, as text: `<deposit7/12@4100>` is what deposit 7 wrote in the bank's twelfth run of a
 * handler, at 4,100 ms. Text can be recognised in the bytes that reach a store, whatever their format.
 */

export type Books = ReadonlyArray<string>

/** What an entry records. Two entries with one subject are one thing done twice. */
export const subjects = {
  deposit: (id: number): string => `deposit${id}`,
  /** The turn that set a timer. */
  armed: (id: number): string => `armed${id}`,
  /** The turn of a timer, counted from 1 by the state that it finds. */
  fired: (id: number, turn: number): string => `fired${id}.${turn}`,
  streamed: (id: number, step: number): string => `streamed${id}.${step}`,
  spoiled: (id: number): string => `spoiled${id}`,
  /** The debit of a transfer. The run in this entry is the transfer's number: a repeated handler makes another transfer. */
  sent: (id: number): string => `sent${id}`,
  credited: (transfer: number): string => `credited${transfer}`,
  returned: (transfer: number): string => `returned${transfer}`,
  /** The first entry of a till, which the args of this transfer have started. */
  opened: (id: number): string => `opened${id}`
}

export const entryOf = (subject: string, run: number, atMs: number): string => `<${subject}/${run}@${Math.floor(atMs)}>`

export const subjectOf = (entry: string): string => entry.slice(1, entry.indexOf("/"))

export const runOf = (entry: string): number => Number(entry.slice(entry.indexOf("/") + 1, entry.indexOf("@")))

export const timeOf = (entry: string): number => Number(entry.slice(entry.indexOf("@") + 1, -1))

export const withSubject = (books: Books, subject: string): Books =>
  books.filter((entry) => subjectOf(entry) === subject)

/** The turns of one timer. */
export const turnsOf = (books: Books, id: number): Books => books.filter((entry) => entry.startsWith(`<fired${id}.`))

const decoder = new TextDecoder()

export const entriesIn = (bytes: Uint8Array): Books => decoder.decode(bytes).match(/<[a-z]+[\d.]+\/\d+@\d+>/g) ?? []
