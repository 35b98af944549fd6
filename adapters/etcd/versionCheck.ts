/** Warns about etcd versions with bugs that break the backend's guarantees. */
import { Effect } from "effect"
import { warn } from "../../src/util/log.ts"
import type { EtcdClient } from "./EtcdClient.ts"

/**
 * The first version of each release line that fixes three bugs. After a member has stalled, each bug can let two
 * instances of a process run:
 * - Leases expire although they were renewed (fixed in 3.4.31 and 3.5.13).
 * - Expired leases are renewed (fixed in 3.4.38, 3.5.23 and 3.6.5).
 * - Reads return outdated data (fixed in 3.4.42, 3.5.28 and 3.6.9).
 */
const FIRST_FIXED_VERSIONS: ReadonlyArray<readonly [major: number, minor: number, patch: number]> = [
  [3, 4, 42],
  [3, 5, 28],
  [3, 6, 9]
]

/**
 * Whether an etcd version is free of the bugs that `FIRST_FIXED_VERSIONS` lists. Release lines after 3.6 never had
 * those bugs.
 */
export const isSafeVersion = (version: string): boolean => {
  const [major = 0, minor = 0, patch = 0] = version.split(/[.-]/).map(Number)
  const fixedVersion = FIRST_FIXED_VERSIONS.find(([fixedMajor, fixedMinor]) =>
    fixedMajor === major && fixedMinor === minor
  )
  return fixedVersion === undefined ? major > 3 || minor > 4 : patch >= fixedVersion[2]
}

/**
 * Returns an effect that logs a warning if an etcd member runs a version with known lease or read bugs. Each version is
 * reported only once.
 */
export const versionCheck = ({ status, statuses }: EtcdClient): Effect.Effect<void> => {
  const warnedVersions = new Set<string>()
  const readStatuses = statuses ??
    Effect.orElseSucceed(Effect.map(status, (endpointStatus) => [endpointStatus]), () => [])
  return Effect.flatMap(
    readStatuses,
    (endpointStatuses) =>
      Effect.forEach(endpointStatuses, ({ endpoint, version }) => {
        if (isSafeVersion(version) || warnedVersions.has(version)) return Effect.void
        warnedVersions.add(version)
        return warn(
          `Etcd ${version} at ${endpoint} may let two copies of a name run after one of its members was held up. ` +
            `Advice: use ${FIRST_FIXED_VERSIONS.map((fixedVersion) => fixedVersion.join(".")).join(", ")} or later`
        )
      }, { discard: true })
  )
}
