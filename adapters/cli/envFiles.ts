/**
 * The environment for the nodes of `sworm run`. The runtime has loaded the values of `.env` files into the command's own
 * environment, and an inherited variable wins over a file. So the nodes don't inherit these, and read the files themselves.
 */
import { readFileSync } from "node:fs"
import { resolve } from "node:path"
import process from "node:process"
import * as util from "node:util"

type Variables = Readonly<Record<string, string | undefined>>

/** `$NAME`, `${NAME}` and `${NAME:-default}`, which Bun and Deno expand. */
const REFERENCE = /\$(?:\{(\w+)(?::-([^}]*))?\}|(\w+))/g

const expand = (value: string, variables: Variables): string =>
  value.replace(
    REFERENCE,
    (_, braced?: string, fallback?: string, bare?: string) => variables[(braced ?? bare)!] ?? fallback ?? ""
  )

/** The variables of a file; none if it is missing, or before Node 20.12, which has no `parseEnv`. */
const read = (file: string): Variables => {
  try {
    // the decoder drops a byte order mark, which would become part of the first name
    return util.parseEnv(new TextDecoder().decode(readFileSync(file)))
  } catch {
    return {}
  }
}

/** Whether a variable has the value that a file gives it. */
const isFrom = (file: Variables, name: string, env: Variables): boolean =>
  file[name] !== undefined && (env[name] === file[name] || env[name] === expand(file[name], env))

/** The files that Bun loads by itself, and that programs commonly load; later ones win. */
const usualFiles = (): ReadonlyArray<string> => {
  const mode = ["production", "test"].find((one) => one === (process.env["BUN_ENV"] ?? process.env["NODE_ENV"])) ??
    "development"
  return [".env", `.env.${mode}`, ...mode === "test" ? [] : [".env.local"], `.env.${mode}.local`]
}

/** The files that the runtime has loaded for this command; later ones win. */
const loadedFiles = (): ReadonlyArray<string> => {
  if ("Deno" in globalThis) {
    // Deno doesn't show its flags: it has loaded `.env` if all of its variables are set, and some to its values
    const file = read(".env")
    const names = Object.keys(file)
    const isLoaded = names.every((name) => process.env[name] !== undefined) &&
      names.some((name) => isFrom(file, name, process.env))
    return isLoaded ? [".env"] : []
  }
  const named = process.execArgv.flatMap((flag, at, flags) => {
    const match = /^--env-file(?:-if-exists)?(?:=(.*))?$/.exec(flag)
    return match === null ? [] : match[1] ?? flags[at + 1] ?? []
  })
  if (!("Bun" in globalThis)) return named
  if (named.length > 0) return named.flatMap((files) => files.split(","))
  return process.execArgv.includes("--no-env-file") ? [] : usualFiles()
}

export class EnvFiles {
  readonly #loaded = loadedFiles().map((file) => resolve(file))
  /** The files whose change renews the nodes; the program may load one of the usual ones itself. */
  readonly watched: ReadonlyArray<string> = [...this.#loaded, ...usualFiles().map((file) => resolve(file))]
  /** The variables of the command that don't come from a file. */
  readonly inherited: Variables
  /** The runtime's arguments for a node, with which it loads the same files. Deno needs its subcommand and permissions. */
  readonly runtimeArgs: ReadonlyArray<string> = "Deno" in globalThis
    ? ["run", "-A", ...this.#loaded.map((file) => `--env-file=${file}`)]
    : process.execArgv

  constructor() {
    const loaded = this.#read()
    // these select the files that Bun loads, also if one of the files repeats them
    const selectors = "Bun" in globalThis ? ["BUN_ENV", "NODE_ENV"] : []
    const isInherited = (name: string): boolean => selectors.includes(name) || !isFrom(loaded, name, process.env)
    this.inherited = Object.fromEntries(Object.entries(process.env).filter(([name]) => isInherited(name)))
  }

  /** The value that a variable has for a node that starts now. */
  current(name: string): string | undefined {
    const variables: Variables = { ...this.#read(), ...this.inherited }
    const value = variables[name]
    return value === undefined || name in this.inherited ? value : expand(value, variables)
  }

  /** Whether a variable has a value for a node, or will have one if the program loads one of the usual files itself. */
  isSet(name: string): boolean {
    return Boolean(this.current(name)) || usualFiles().some((file) => read(file)[name])
  }

  #read(): Variables {
    return Object.assign({}, ...this.#loaded.map(read))
  }
}
