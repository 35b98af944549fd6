/**
 * A `SnapshotStore` in files. Nodes on several machines need a shared directory.
 *
 * @example
 * ```ts no-run layers
 * import { Layer } from "effect"
 * import { Memory } from "@sworm/sworm"
 * import * as Snapshots from "@sworm/sworm/snapshots"
 *
 * export const Backend = Memory.layer.pipe(
 *   Layer.provide(
 *     Snapshots.layerFileSystem({ directory: "/var/lib/shop/snapshots" })
 *   )
 * )
 * ```
 *
 * @module snapshots
 */
import { Layer } from "effect"
import * as files from "node:fs/promises"
import { SnapshotStore } from "../../src/SnapshotStore.ts"
import type { SnapshotStoreError } from "../../src/SwormError.ts"
import { makeFileSystem } from "./store.ts"
import * as Known from "../../src/util/knownOptions.ts"
import { reportOptions } from "../../src/util/mistakes.ts"

/** The options of `Snapshots.layerFileSystem`. */
export interface FileSystemOptions {
  /**
   * The directory for snapshots. Created if missing, readable by this user only. Several nodes may share it; a process
   * finds its state only if its new node sees the files of its previous one.
   */
  readonly directory: string
}

/**
 * Stores each snapshot in a file, in 256 subdirectories. The file is written beside the previous one, flushed, and then
 * renamed: after a crash, one of the two is complete. This takes three flushes per snapshot, a few ms on most disks.
 * Fails to start if the directory is not writable.
 */
export const layerFileSystem = (options: FileSystemOptions): Layer.Layer<SnapshotStore, SnapshotStoreError> =>
  Layer.effect(SnapshotStore)(
    makeFileSystem(reportOptions("layerFileSystem", Known.fileSystem, options).directory, files)
  )
