/** Finds the options that have no effect with the chosen database and backend. */
import * as Known from "../../src/util/options/knownOptions.ts"
import type { BackendChoice } from "./backendChoice.ts"
import type { ClusterOptions } from "./options.ts"

const TRANSPORT_OPTIONS = Object.keys(Known.webSockets).filter((name) => !(name in Known.node))

/**
 * Returns groups of option names, each with whether the chosen database and backend ignore the group, and why. Options
 * that are specific to gossip or to strict backends are not listed, because the backends warn about those themselves.
 */
const optionGroupsOf = (
  { backend, database }: BackendChoice
): ReadonlyArray<readonly [ReadonlyArray<string>, boolean, string]> => [
  [[...TRANSPORT_OPTIONS, "expect"], backend === "alone", "without peers or PostgreSQL, this node runs alone"],
  [["password", "passwordFile", "schema", "ssl"], database._tag !== "Postgres", "the database is not PostgreSQL"],
  [["notify", "pollInterval"], backend !== "postgres", "the backend is not PostgreSQL"],
  [["requestTimeout"], backend === "alone" || backend === "gossip", "the backend is neither PostgreSQL nor etcd"],
  [["peers"], backend === "etcd", "nodes find each other in etcd"]
]

/** Returns a warning for each option that is set but has no effect. */
export const unusedOptionWarnings = (choice: BackendChoice, options: ClusterOptions): ReadonlyArray<string> => [
  ...optionGroupsOf(choice).flatMap(([names, isUnused, why]) =>
    names.filter((name) => isUnused && options[name as keyof ClusterOptions] !== undefined)
      .map((name) => `Option ${name} of Setup has no effect: ${why}. Leave it out`)
  ),
  ..."hasParameters" in choice.database
    ? ['The part after "?" in the URL of a SQLite file has no effect. Leave it out']
    : []
]
