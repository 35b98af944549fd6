/** Errors as the driver reports them, for tests without a server. */
import { SqlError } from "effect/sql"

/** `code` is a SQLSTATE of the server, or the code of a socket error. */
export const driverError = (code: string, message = "it failed"): SqlError.SqlError => {
  const cause = Object.assign(new Error(message), { code })
  const Reason = code.startsWith("E") ? SqlError.ConnectionError : SqlError.UnknownError
  return new SqlError.SqlError({ reason: new Reason({ cause }) })
}
