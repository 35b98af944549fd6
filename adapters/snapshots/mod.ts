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
import * as Known from "../../src/util/options/knownOptions.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { makeFileSystem } from "./store.ts"

/** The options of `Snapshots.layerFileSystem`. */
export interface FileSystemOptions {
  /**
   * The directory for snapshots. A missing directory is created with access for the current user only.
   *
   * Several nodes can share the directory. A process finds its snapshot on a new node only if that node can read the
   * previous node's files.
   */
  readonly directory: string
}

/**
 * Stores each snapshot in a file, spread over 256 subdirectories. Each write creates a new file, flushes it and renames
 * it, so either the old or the new snapshot is intact after a crash. A write takes three flushes, which is a few ms on
 * most disks. The layer fails if the directory is not writable.
 */
export const layerFileSystem = (options: FileSystemOptions): Layer.Layer<SnapshotStore, SnapshotStoreError> =>
  Layer.effect(SnapshotStore)(
    makeFileSystem(checkedOptions("layerFileSystem", Known.fileSystem, options).directory, files)
  )
