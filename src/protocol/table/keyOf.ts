/** Returns the map key for a name in a sworm. */
export const keyOf = (sworm: string, name: string): string => {
  // The last key is cached, because registering a process uses the key in ten maps, and the runtime hashes the same
  // string object only once.
  if (last.name !== name || last.sworm !== sworm) last = { sworm, name, key: `${sworm}\n${name}` }
  return last.key
}

let last = { sworm: "", name: "", key: "\n" }
