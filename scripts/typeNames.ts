/**
 * Checks that each type name has one meaning: if several published files declare it, it must be public in each of them.
 * Users tell such types apart by their entry or namespace (`Discovery.Self`, `Process.Self`).
 */

const etcdAndStore = ["adapters/etcd/types.ts", "src/membership/strict/sharedStore.ts"]

/** Public types that share a name, with the files that declare them. */
const publicTypes: Readonly<Record<string, ReadonlyArray<string>>> = {
  Compare: etcdAndStore,
  KeyValue: etcdAndStore,
  Keys: etcdAndStore,
  Lease: etcdAndStore,
  Member: ["src/Membership.ts", "adapters/room/middleware.ts"],
  RangeOptions: etcdAndStore,
  RangeResult: etcdAndStore,
  Self: ["src/Discovery.ts", "src/Process.ts"],
  Services: ["adapters/memory/mod.ts", "adapters/websocket/mod.ts", "src/services/services.ts"],
  Status: ["adapters/etcd/types.ts", "src/protocol/rules/members.ts"],
  Transaction: etcdAndStore,
  TransactionResult: etcdAndStore,
  WatchBatch: etcdAndStore,
  WatchEvent: [...etcdAndStore, "src/Registry.ts"]
}

const declaration = /^(?:export )?(?:declare )?(?:abstract )?(?:interface|type|class|enum) (\w+)/gm

/** Type names that several files declare, and that are not public in all of them. */
export const ambiguousTypes = (files: ReadonlyMap<string, string>): Array<string> => {
  const declaredIn = new Map<string, Set<string>>()
  for (const [path, text] of files) {
    if (!/^(src|adapters)\/.*\.ts$/.test(path)) continue
    for (const [, name = ""] of text.matchAll(declaration)) {
      declaredIn.set(name, (declaredIn.get(name) ?? new Set()).add(path))
    }
  }
  return [...declaredIn].flatMap(([name, paths]) =>
    paths.size < 2
      ? []
      : [...paths].filter((path) => publicTypes[name]?.includes(path) !== true).map((path) =>
        `${path}: type ${name} is also declared in ${[...paths].filter((other) => other !== path).join(", ")}`
      )
  )
}
