// How the backend and the stores classify the driver's errors. The class decides whether a request is retried.
import { expect, it } from "vitest"
import { isIsolationError, toPostgresError } from "../../../adapters/postgres/PostgresError.ts"
import { isTooManyConnections } from "../../../adapters/postgres/primaryPool.ts"
import { CHANGES_LOST, LEASE_ENDED, WRONG_ISOLATION } from "../../../adapters/postgres/tables.ts"
import {
  failureOf,
  isConnectionLost,
  isDenied,
  isLocked,
  isRowError,
  isTableMissing,
  isTimedOut,
  storeError
} from "../../../adapters/sql/errors.ts"
import { driverError } from "./driverErrors.ts"

it.each([
  [LEASE_ENDED, "LeaseNotFound", []],
  [CHANGES_LOST, "ChangesLost", []],
  [WRONG_ISOLATION, "Invalid", ["isolation"]],
  ["08006", "Unreachable", ["connectionLost"]],
  ["23505", "Unexpected", ["row"]],
  ["25006", "ReadOnly", []],
  ["28P01", "Unauthenticated", []],
  ["3D000", "Invalid", []],
  ["40001", "Unexpected", ["isolation"]],
  ["42501", "PermissionDenied", ["denied"]],
  ["42P01", "Unexpected", ["tableMissing"]],
  ["53100", "NoSpace", []],
  ["53300", "Overloaded", ["tooManyConnections"]],
  ["54000", "Invalid", ["row"]],
  ["55P03", "Timeout", ["locked"]],
  ["57014", "Timeout", ["timedOut"]],
  ["57P01", "Unreachable", ["connectionLost"]],
  ["EPIPE", "Unreachable", ["connectionLost"]],
  ["ERR_TLS_CERT_ALTNAME_INVALID", "Untrusted", []]
])("the error code %s has the reason %s and the classes %j", (code, reason, expected) => {
  const error = driverError(code, "the driver's text")
  const [ofBackend, ofStore] = [toPostgresError("write", error), storeError("the store", failureOf(error))]
  const classes = {
    isolation: isIsolationError(ofBackend),
    tooManyConnections: isTooManyConnections(error),
    connectionLost: isConnectionLost(failureOf(error)),
    row: isRowError(ofStore),
    denied: isDenied(ofStore),
    tableMissing: isTableMissing(ofStore),
    locked: isLocked(ofStore),
    timedOut: isTimedOut(ofStore)
  }
  expect(ofBackend.reason).toBe(reason)
  expect(Object.entries(classes).flatMap(([name, applies]) => applies ? [name] : [])).toEqual(expected)
  for (const { message } of [ofBackend, ofStore]) expect(message).toContain("the driver's text")
})
