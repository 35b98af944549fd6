/** Converts every result of a sworm's client, and of the clients of its processes. */

/** `what` names the method or the message; `args` are its arguments. */
export type ConvertResult = (result: unknown, what: string, args: ReadonlyArray<unknown>) => unknown

const RETURNS_CLIENT = ["client", "ensure"]

/** `ofValue` converts the members that are no functions. */
export const mapClient = (
  client: object,
  convert: ConvertResult,
  ofValue: ConvertResult,
  nested = RETURNS_CLIENT
): object =>
  Object.fromEntries(
    Object.entries(client).map(([what, member]) => [
      what,
      typeof member !== "function"
        ? ofValue(member, what, [])
        : (...args: ReadonlyArray<unknown>) =>
          nested.includes(what)
            ? mapClient(member(...args), convert, ofValue, [])
            : convert(member(...args), what, args)
    ])
  )
