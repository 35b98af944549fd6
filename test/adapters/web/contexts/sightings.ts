/** Records which `AsyncLocalStorage` context each piece of a program's code sees. This module must not import Sworm. */
import { AsyncLocalStorage } from "node:async_hooks"

export const currentUser = new AsyncLocalStorage<string>()

export const USERS: ReadonlyArray<string> = ["ada", "bo", "cy"]

/** The request that builds the node's layers and the routes. */
export const STARTER = "the starter"

export const sightings: Record<string, Array<string>> = {}
const counts = new Map<string, number>()

/** Records the context at a place. If the code works for one user, that user's context is recorded as "its user". */
export const look = (place: string, who?: string): void => {
  const user = currentUser.getStore() ?? "nothing"
  const seen = user === who ? "its user" : user
  if (!(sightings[place] ??= []).includes(seen)) sightings[place].push(seen)
  for (const key of new Set([place, `${place} for ${who}`])) counts.set(key, countOf(key) + 1)
}

/** Returns how often a place has run, in total or as in "allow for ada". */
export const countOf = (key: string): number => counts.get(key) ?? 0
