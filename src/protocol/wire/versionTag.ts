/**
 * A state of schema version 2 or later is stored as `["~version", number, value]`, which the struct schema of an
 * earlier version never accepts.
 */

const TAG = "~version"

export const tagVersion = (version: number, value: unknown): unknown => version === 1 ? value : [TAG, version, value]

export const untagVersion = (data: unknown): readonly [version: number, value: unknown] =>
  Array.isArray(data) && data.length === 3 && data[0] === TAG && typeof data[1] === "number"
    ? [data[1], data[2]]
    : [1, data]
