/** Converts every result of a sworm's client, and of the clients of its processes. */

/** Converts one result. `memberName` names the method or the message, and `args` are its arguments. */
export type ConvertResult = (result: unknown, memberName: string, args: ReadonlyArray<unknown>) => unknown

const METHODS_RETURNING_CLIENT = ["client", "ensure", "running"]

/** Returns a client whose results are converted. `convertValue` converts the members that are not functions. */
export const mapClient = (
  client: object,
  convert: ConvertResult,
  convertValue: ConvertResult,
  nestedClients = METHODS_RETURNING_CLIENT
): object =>
  Object.fromEntries(
    Object.entries(client).map(([memberName, member]) => [
      memberName,
      typeof member !== "function"
        ? convertValue(member, memberName, [])
        : (...args: ReadonlyArray<unknown>) =>
          nestedClients.includes(memberName)
            ? mapClient(member(...args), convert, convertValue, [])
            : convert(member(...args), memberName, args)
    ])
  )
