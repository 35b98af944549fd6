/**
 * Stores snapshots in a directory, one file each. Writes are atomic: after a crash, a file has its old or its new
 * content.
 */
import { randomUUID } from "node:crypto"
import type { FileHandle } from "node:fs/promises"
import { join } from "node:path"
import process from "node:process"
import { decodeFile, encodeFile, keyOf } from "./format.ts"
import { Turns } from "./writeQueue.ts"

/** The used functions of `node:fs/promises`. */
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

const SNAPSHOT = ".snapshot"
const TEMPORARY = ".tmp"
/**
 * Age at which temporary files are deleted. Younger ones may be in use by another program; no write takes this long.
 */
const LEFTOVER_MS = 10 * 60_000

/** Only the owner may read the files, since they contain process states. */
const FILE_MODE = 0o600
const DIRECTORY_MODE = 0o700

/**
 * Error codes of file systems that can't open or flush a directory. PostgreSQL's `fsync_fname_ext` ignores the same.
 */
const UNOPENED: ReadonlyArray<unknown> = ["EACCES", "EISDIR"]
const UNFLUSHED: ReadonlyArray<unknown> = ["EBADF", "EINVAL", "ENOSYS", "ENOTSUP", "EOPNOTSUPP"]

const codeOf = (error: unknown): unknown => (error as { readonly code?: unknown } | undefined)?.code

export const isMissing = (error: unknown): boolean => codeOf(error) === "ENOENT"

const unless = (codes: ReadonlyArray<unknown>) => (error: unknown): undefined => {
  if (!codes.includes(codeOf(error))) throw error
}

/** A file is damaged: its content does not match its checksum. */
export class DamagedFile extends Error {}

export class SnapshotDirectory {
  readonly #root: string
  readonly #files: Files
  readonly #turns = new Turns()
  /** Subdirectories that are known to exist. */
  readonly #made = new Set<string>()

  constructor(root: string, files: Files) {
    this.#root = root
    this.#files = files
  }

  /** Creates the directory, checks that it is writable, and deletes temporary files of earlier runs. */
  async open(nowMs: number): Promise<void> {
    await this.#files.mkdir(this.#root, { recursive: true, mode: DIRECTORY_MODE })
    const probe = join(this.#root, this.#temporary("probe"))
    await this.#write(probe, new Uint8Array(1))
    await this.#files.unlink(probe)
    await this.#clean(this.#root, nowMs)
    for (const entry of await this.#files.readdir(this.#root)) {
      if (/^[0-9a-f]{2}$/.test(entry)) await this.#clean(join(this.#root, entry), nowMs)
    }
  }

  async #clean(directory: string, nowMs: number): Promise<void> {
    for (const entry of await this.#files.readdir(directory)) {
      if (!entry.endsWith(TEMPORARY)) continue
      const path = join(directory, entry)
      try {
        const { mtimeMs } = await this.#files.stat(path)
        if (nowMs - mtimeMs > LEFTOVER_MS) await this.#files.unlink(path)
      } catch (error) {
        // another program has deleted it first
        if (!isMissing(error)) throw error
      }
    }
  }

  put(sworm: string, name: string, snapshot: Uint8Array): Promise<void> {
    const { directory, key, path } = this.#place(sworm, name)
    // encoded before waiting, since the caller may change the buffer
    const file = encodeFile(sworm, name, snapshot)
    return this.#turns.run(key, async () => {
      await this.#make(directory)
      const temporary = join(directory, this.#temporary(key))
      try {
        await this.#write(temporary, file)
        await this.#files.rename(temporary, path)
      } catch (error) {
        await this.#files.unlink(temporary).catch(() => {})
        // the subdirectory existed, and was removed by somebody else
        if (isMissing(error)) this.#made.delete(directory)
        throw error
      }
      await this.#sync(directory)
    })
  }

  /** Throws `DamagedFile` for as long as the file is damaged: without it, the process would start from its args. */
  async get(sworm: string, name: string): Promise<Uint8Array | undefined> {
    const { path } = this.#place(sworm, name)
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
    const { directory, key, path } = this.#place(sworm, name)
    return this.#turns.run(key, async () => {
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

  /** Spreads the files over 256 subdirectories. */
  #place(sworm: string, name: string) {
    const key = keyOf(sworm, name)
    const directory = join(this.#root, key.slice(0, 2))
    return { key, directory, path: join(directory, key + SNAPSHOT) }
  }

  #temporary(like: string): string {
    return `${like}.${randomUUID()}${TEMPORARY}`
  }

  async #make(directory: string): Promise<void> {
    if (this.#made.has(directory)) return
    await this.#files.mkdir(directory, { recursive: true, mode: DIRECTORY_MODE })
    await this.#sync(this.#root)
    this.#made.add(directory)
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

  /** Flushes a directory, so that a new or renamed file survives a crash. Windows can't. */
  async #sync(directory: string): Promise<void> {
    if (process.platform === "win32") return
    const handle = await this.#files.open(directory, "r").catch(unless(UNOPENED))
    if (handle === undefined) return
    try {
      await handle.sync().catch(unless(UNFLUSHED))
    } finally {
      await handle.close()
    }
  }
}
