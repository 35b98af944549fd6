import { PrimaryKey } from "effect"

/**
 * Returns the idempotency key of a payload, or `undefined` if it has none. Effect declares a key as a string, but a
 * program's function may return anything, such as the `undefined` of a missing field.
 */
export const idempotencyKeyOf = (payload: unknown): string | undefined => {
  const key: unknown = PrimaryKey.isPrimaryKey(payload) ? PrimaryKey.value(payload) : undefined
  return key === undefined || key === null ? undefined : `${key}`
}

/** Whether a payload has a key that lets its call be retried. A `primaryKey` that throws yields no key. */
export const hasKeyValue = (payload: unknown): boolean => {
  try {
    return idempotencyKeyOf(payload) !== undefined
  } catch {
    return false
  }
}
