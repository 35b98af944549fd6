/** Folders on a real disk, where a flush costs what it does in production. */
import { existsSync, mkdtempSync, rmSync, statfsSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"

/** Linux's numbers of tmpfs and ramfs. */
const IN_MEMORY: ReadonlyArray<number> = [0x01021994, 0x858458f6]

/** Creates a folder, which is removed when this program ends. */
export const folderOnDisk = (): string => {
  const under = [tmpdir(), "/var/tmp"].find((path) => existsSync(path) && !IN_MEMORY.includes(statfsSync(path).type))
  if (under === undefined) throw new Error(`${tmpdir()} is in memory: set TMPDIR to a folder on a disk`)
  const folder = mkdtempSync(join(under, "sworm-bench-"))
  process.once("exit", () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }))
  return folder
}

/** Ends a server when this program ends, before its folder is removed. */
export const endAtExit = (end: () => void): void => void process.prependOnceListener("exit", end)
