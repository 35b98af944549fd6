/**
 * Stores snapshots in a directory, one file each. Writes are atomic: after a crash, a file has its old or its new
 * content.
 */
import { randomUUID } from "node:crypto"
import type { FileHandle } from "node:fs/promises"
import { join } from "node:path"
import process from "node:process"
import { decodeFile, encodeFile, keyOf } from "./format.ts"
import { WriteQueues } from "./writeQueue.ts"

/** The functions of `node:fs/promises` that this module uses. */
export interface Files {
  readonly mkdir: (path: string, options: { readonly recursive: true; readonly mode: number }) => Promise<unknown>
  readonly open: (
    path: string,
    flags: "r" | "wx",
    mode?: number
  ) => Promise<Pick<FileHandle, "close" | "sync" | "writeFile">>
  readonly readFile: (path: string) => Promise<Uint8Array>
  readonly readdir: (path: string) => Promise<Array<string>>
  readonly rename: (from: string, to: string) => Promise<void>
  readonly stat: (path: string) => Promise<{ readonly mtimeMs: number }>
  readonly unlink: (path: string) => Promise<void>
}

const SNAPSHOT_SUFFIX = ".snapshot"
const TEMPORARY_SUFFIX = ".tmp"
/**
 * The age at which a leftover temporary file is deleted. No write takes this long, whereas a younger file may belong to
 * a write of another running program.
 */
const LEFTOVER_AGE_MS = 10 * 60_000

/** Only the owner may read the files, since they contain process states. */
const FILE_MODE = 0o600
const DIRECTORY_MODE = 0o700

/** The error codes of file systems that can't open a directory. PostgreSQL's `fsync_fname_ext` ignores them too. */
const CANNOT_OPEN_CODES: ReadonlyArray<unknown> = ["EACCES", "EISDIR"]
/** The error codes of file systems that can't flush a directory. */
const CANNOT_FLUSH_CODES: ReadonlyArray<unknown> = ["EBADF", "EINVAL", "ENOSYS", "ENOTSUP", "EOPNOTSUPP"]

const codeOf = (error: unknown): unknown => (error as { readonly code?: unknown } | undefined)?.code

export const isMissing = (error: unknown): boolean => codeOf(error) === "ENOENT"

const ignoreCodes = (codes: ReadonlyArray<unknown>) => (error: unknown): undefined => {
  if (!codes.includes(codeOf(error))) throw error
}

/** A file is damaged: its content does not match its checksum. */
export class DamagedFile extends Error {}

/** Reads, writes and deletes the snapshot files in one directory. */
export class SnapshotDirectory {
  readonly #root: string
  readonly #files: Files
  readonly #writeQueues = new WriteQueues()
  /** The subdirectories that are known to exist. */
  readonly #existingDirectories = new Set<string>()

  constructor(root: string, files: Files) {
    this.#root = root
    this.#files = files
  }

  /** Creates the directory, checks that it is writable, and deletes temporary files of earlier runs. */
  async open(nowMs: number): Promise<void> {
    await this.#files.mkdir(this.#root, { recursive: true, mode: DIRECTORY_MODE })
    const probePath = join(this.#root, this.#temporaryName("probe"))
    await this.#write(probePath, new Uint8Array(1))
    await this.#files.unlink(probePath)
    await this.#deleteLeftovers(this.#root, nowMs)
    for (const entry of await this.#files.readdir(this.#root)) {
      if (/^[0-9a-f]{2}$/.test(entry)) await this.#deleteLeftovers(join(this.#root, entry), nowMs)
    }
  }

  async #deleteLeftovers(directory: string, nowMs: number): Promise<void> {
    for (const entry of await this.#files.readdir(directory)) {
      if (!entry.endsWith(TEMPORARY_SUFFIX)) continue
      const path = join(directory, entry)
      try {
        const { mtimeMs } = await this.#files.stat(path)
        if (nowMs - mtimeMs > LEFTOVER_AGE_MS) await this.#files.unlink(path)
      } catch (error) {
        // Another program may have deleted the file first.
        if (!isMissing(error)) throw error
      }
    }
  }

  put(sworm: string, name: string, snapshot: Uint8Array): Promise<void> {
    const { directory, key, path } = this.#locate(sworm, name)
    // The file's content is encoded now, before the write waits in its queue, since the caller may reuse the snapshot's
    // buffer.
    const file = encodeFile(sworm, name, snapshot)
    return this.#writeQueues.run(key, async () => {
      await this.#ensureDirectory(directory)
      const temporaryPath = join(directory, this.#temporaryName(key))
      try {
        await this.#write(temporaryPath, file)
        await this.#files.rename(temporaryPath, path)
      } catch (error) {
        await this.#files.unlink(temporaryPath).catch(() => {})
        // If another program has removed the subdirectory, it is dropped from the cache, so that the next write creates
        // it again.
        if (isMissing(error)) this.#existingDirectories.delete(directory)
        throw error
      }
      await this.#sync(directory)
    })
  }

  /**
   * Reads a process's snapshot. Throws `DamagedFile` for as long as the file is damaged. Reporting the snapshot as
   * missing instead would make the process start from its args, without its state.
   */
  async get(sworm: string, name: string): Promise<Uint8Array | undefined> {
    const { path } = this.#locate(sworm, name)
    const file = await this.#read(path)
    if (file === undefined) return undefined
    const snapshot = decodeFile(sworm, name, file)
    if (snapshot !== undefined) return snapshot
    throw new DamagedFile(
      `${path} is damaged, its checksum is wrong. If you have a backup of it, put that in its place`
    )
  }

  async #read(path: string): Promise<Uint8Array | undefined> {
    try {
      return await this.#files.readFile(path)
    } catch (error) {
      if (isMissing(error)) return undefined
      throw error
    }
  }

  remove(sworm: string, name: string): Promise<void> {
    const { directory, key, path } = this.#locate(sworm, name)
    return this.#writeQueues.run(key, async () => {
      try {
        await this.#files.unlink(path)
      } catch (error) {
        if (isMissing(error)) return
        throw error
      }
      await this.#sync(directory)
    })
  }

  // ---- files

  /** Returns the location of a snapshot. The files are spread over 256 subdirectories. */
  #locate(sworm: string, name: string) {
    const key = keyOf(sworm, name)
    const directory = join(this.#root, key.slice(0, 2))
    return { key, directory, path: join(directory, key + SNAPSHOT_SUFFIX) }
  }

  #temporaryName(prefix: string): string {
    return `${prefix}.${randomUUID()}${TEMPORARY_SUFFIX}`
  }

  async #ensureDirectory(directory: string): Promise<void> {
    if (this.#existingDirectories.has(directory)) return
    await this.#files.mkdir(directory, { recursive: true, mode: DIRECTORY_MODE })
    await this.#sync(this.#root)
    this.#existingDirectories.add(directory)
  }

  async #write(path: string, data: Uint8Array): Promise<void> {
    const file = await this.#files.open(path, "wx", FILE_MODE)
    try {
      await file.writeFile(data)
      await file.sync()
    } finally {
      await file.close()
    }
  }

  /** Flushes a directory, so that a new or renamed file survives a crash. Windows can't flush directories. */
  async #sync(directory: string): Promise<void> {
    if (process.platform === "win32") return
    const handle = await this.#files.open(directory, "r").catch(ignoreCodes(CANNOT_OPEN_CODES))
    if (handle === undefined) return
    try {
      await handle.sync().catch(ignoreCodes(CANNOT_FLUSH_CODES))
    } finally {
      await handle.close()
    }
  }
}
