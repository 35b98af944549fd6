/** Keeps a `Map` as an LRU cache, by its order of insertion. */

/** Sets an entry as the most recent one. Returns whether the least recent one was evicted for it. */
export const setRecent = <K, V>(map: Map<K, V>, key: K, value: V, maxSize: number): boolean => {
  map.delete(key)
  return map.set(key, value).size > maxSize && map.delete(map.keys().next().value!)
}
