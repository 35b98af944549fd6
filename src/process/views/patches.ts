/**
 * Finds the JSON Patch (RFC 6902) between two values of a view. Unlike effect's `JsonPatch.get` it keeps the order of
 * an object's keys. It uses only `add`, `remove` and `replace`, and `add` puts a key last.
 */
import { type JsonPatch, JsonPointer, type Schema } from "effect"

type PatchOperations = Array<JsonPatch.JsonPatchOperation>

const isObject = (value: Schema.Json): value is Schema.JsonObject =>
  typeof value === "object" && value !== null && !Array.isArray(value)

/**
 * Whether a key is an array index. JavaScript lists such keys first and in ascending order, whenever they were added.
 */
const isIndex = (key: string): boolean => /^(?:0|[1-9]\d*)$/.test(key) && Number(key) < 2 ** 32 - 1

/** Returns the JSON Patch that turns `before` into `after`. */
export const patchBetween = (before: Schema.Json, after: Schema.Json): JsonPatch.JsonPatch => {
  const patch: PatchOperations = []
  compare(before, after, "", patch)
  return patch
}

const compare = (before: Schema.Json, after: Schema.Json, path: string, patch: PatchOperations): void => {
  if (Object.is(before, after)) return
  if (Array.isArray(before) && Array.isArray(after)) compareArrays(before, after, path, patch)
  else if (isObject(before) && isObject(after)) compareObjects(before, after, path, patch)
  else patch.push({ op: "replace", path, value: after })
}

const compareArrays = (
  before: Schema.JsonArray,
  after: Schema.JsonArray,
  path: string,
  patch: PatchOperations
): void => {
  for (let index = before.length - 1; index >= after.length; index--) {
    patch.push({ op: "remove", path: `${path}/${index}` })
  }
  for (const [index, value] of after.entries()) {
    if (index >= before.length) patch.push({ op: "add", path: `${path}/${index}`, value })
    else if (before[index] !== value) compare(before[index]!, value, `${path}/${index}`, patch)
  }
}

const compareObjects = (
  before: Schema.JsonObject,
  after: Schema.JsonObject,
  path: string,
  patch: PatchOperations
): void => {
  const [oldKeys, newKeys] = [Object.keys(before), Object.keys(after)]
  const pathOf = (key: string): string => `${path}/${JsonPointer.escapeToken(key)}`
  const appended = appendedKeys(oldKeys, newKeys, before)
  // If most keys would be appended, the whole object is replaced, since a follower copies the object for each
  // operation.
  if (appended.size > newKeys.length / 2 && appended.size > 1) {
    return void patch.push({ op: "replace", path, value: after })
  }
  for (const key of oldKeys) {
    if (!Object.hasOwn(after, key) || appended.has(key)) patch.push({ op: "remove", path: pathOf(key) })
  }
  for (const key of newKeys) {
    if (appended.has(key)) patch.push({ op: "add", path: pathOf(key), value: after[key]! })
    else if (!Object.is(before[key], after[key])) compare(before[key]!, after[key]!, pathOf(key), patch)
  }
}

/** The keys that have to be added: the first one that is new or out of its earlier order, and all after it. */
const appendedKeys = (
  oldKeys: ReadonlyArray<string>,
  newKeys: ReadonlyArray<string>,
  before: object
): ReadonlySet<string> => {
  const appended = new Set<string>()
  let nextOldIndex = 0
  for (const key of newKeys) {
    if (oldKeys[nextOldIndex] === key) nextOldIndex++
    else if (isIndex(key) && !Object.hasOwn(before, key)) appended.add(key)
    else {
      const index = oldKeys.indexOf(key, nextOldIndex)
      if (index < 0) appended.add(key)
      nextOldIndex = index < 0 ? oldKeys.length : index + 1
    }
  }
  return appended
}
