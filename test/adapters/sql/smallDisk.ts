/** A disk that tests can fill. */
import { Effect, type Scope } from "effect"
import { spawnSync } from "node:child_process"
import { temporary } from "./suite.ts"

/** A disk of this size, or `undefined` where none can be made. */
export const smallDisk = (megabytes: number): Effect.Effect<string | undefined, never, Scope.Scope> =>
  Effect.flatMap(
    temporary,
    (folder) =>
      Effect.acquireRelease(
        Effect.sync(() => {
          const { status } = spawnSync("mount", ["-t", "tmpfs", "-o", `size=${megabytes}m`, "tmpfs", folder])
          return status === 0 ? folder : undefined
        }),
        (mounted) => Effect.sync(() => void (mounted === undefined || spawnSync("umount", [mounted])))
      )
  )
