/** Stands in for `getOrInsertComputed` of `Map` and `WeakMap`, which not all supported runtimes have. */

type AnyMap<K, V> = { get(key: K): V | undefined; set(key: K, value: V): unknown }

export const getOrInsert = <K, V>(map: AnyMap<K, V>, key: K, make: () => NoInfer<V>): V => {
  let value = map.get(key)
  if (value === undefined) map.set(key, value = make())
  return value
}
