/**
 * Builds the environment for the nodes of `sworm run`. The runtime has loaded the `.env` files into the command's own
 * environment, and an inherited variable overrides a file. The nodes therefore don't inherit those variables, and read
 * the files themselves.
 */
import { resolve } from "node:path"
import process from "node:process"
import * as util from "node:util"
import { readTextSync } from "../internal/files/text.ts"

type Variables = Readonly<Record<string, string | undefined>>

/** Matches `$NAME`, `${NAME}` and `${NAME:-default}`, which Bun and Deno expand. */
const REFERENCE = /\$(?:\{(\w+)(?::-([^}]*))?\}|(\w+))/g

const expand = (value: string, variables: Variables): string =>
  value.replace(
    REFERENCE,
    (_, braced?: string, fallback?: string, bare?: string) => variables[(braced ?? bare)!] ?? fallback ?? ""
  )

/** Reads the variables of a file. The result is empty if the file is missing. */
const readEnvFile = (file: string): Variables => {
  try {
    return util.parseEnv(readTextSync(file))
  } catch {
    return {}
  }
}

/** Whether a variable in `env` has the value that a file gives it. */
const isFromFile = (file: Variables, name: string, env: Variables): boolean =>
  file[name] !== undefined && (env[name] === file[name] || env[name] === expand(file[name], env))

/**
 * Returns the files that Bun loads automatically, and that programs commonly load. Later files override earlier files.
 */
const conventionalFiles = (): ReadonlyArray<string> => {
  const mode =
    ["production", "test"].find((candidate) => candidate === (process.env["BUN_ENV"] ?? process.env["NODE_ENV"])) ??
      "development"
  return [".env", `.env.${mode}`, ...mode === "test" ? [] : [".env.local"], `.env.${mode}.local`]
}

/** Returns the files that the runtime has loaded for this command. Later files override earlier files. */
const loadedFiles = (): ReadonlyArray<string> => {
  if ("Deno" in globalThis) {
    // Deno doesn't expose its flags. `.env` counts as loaded if all its variables are set, and at least one has the
    // file's value.
    const file = readEnvFile(".env")
    const names = Object.keys(file)
    const isLoaded = names.every((name) => process.env[name] !== undefined) &&
      names.some((name) => isFromFile(file, name, process.env))
    return isLoaded ? [".env"] : []
  }
  const flagFiles = process.execArgv.flatMap((flag, index, flags) => {
    const match = /^--env-file(?:-if-exists)?(?:=(.*))?$/.exec(flag)
    return match === null ? [] : match[1] ?? flags[index + 1] ?? []
  })
  if (!("Bun" in globalThis)) return flagFiles
  if (flagFiles.length > 0) return flagFiles.flatMap((files) => files.split(","))
  return process.execArgv.includes("--no-env-file") ? [] : conventionalFiles()
}

/**
 * Knows which `.env` files the runtime has loaded for `sworm run`, and which variables the nodes must therefore inherit
 * or read themselves.
 */
export class EnvFiles {
  readonly #loadedPaths = loadedFiles().map((file) => resolve(file))
  /**
   * The files whose changes restart the nodes. They include the conventional files, which the program may load itself.
   */
  readonly watched: ReadonlyArray<string> = [...this.#loadedPaths, ...conventionalFiles().map((file) => resolve(file))]
  /** The command's variables that don't come from a file. */
  readonly inherited: Variables
  /** The runtime arguments that make a node load the same files. Deno also needs its subcommand and permissions. */
  readonly runtimeArgs: ReadonlyArray<string> = "Deno" in globalThis
    ? ["run", "-A", ...this.#loadedPaths.map((file) => `--env-file=${file}`)]
    : process.execArgv

  constructor() {
    const fileVariables = this.#read()
    // On Bun, `BUN_ENV` and `NODE_ENV` select which `.env` files are loaded, so the nodes inherit these two variables
    // even if a file also sets them.
    const selectors = "Bun" in globalThis ? ["BUN_ENV", "NODE_ENV"] : []
    const isInherited = (name: string): boolean =>
      selectors.includes(name) || !isFromFile(fileVariables, name, process.env)
    this.inherited = Object.fromEntries(Object.entries(process.env).filter(([name]) => isInherited(name)))
  }

  /** Returns the value that a variable would have in a node that starts now. */
  currentValue(name: string): string | undefined {
    const variables: Variables = { ...this.#read(), ...this.inherited }
    const value = variables[name]
    return value === undefined || name in this.inherited ? value : expand(value, variables)
  }

  /** Returns the value that a node gets, and the values that the program may itself load from the usual `.env` files. */
  possibleValues(name: string): ReadonlyArray<string> {
    const values = [this.currentValue(name), ...conventionalFiles().map((file) => readEnvFile(file)[name])]
    return values.filter((value): value is string => Boolean(value))
  }

  #read(): Variables {
    return Object.assign({}, ...this.#loadedPaths.map(readEnvFile))
  }
}
