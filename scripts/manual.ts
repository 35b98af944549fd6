// The manual's table of contents, for the sidebar, llms.txt and test/repository/manual.test.ts.
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { root } from "./run.ts"

/** The pages that lead from the install to production, on `durable: true` and `Setup`. */
export const mainPath: ReadonlyArray<string> = [
  "install",
  "start",
  "swarm",
  "concepts",
  "services",
  "processes",
  "calls",
  "names",
  "state",
  "timers",
  "idempotency",
  "sends",
  "testing",
  "setup",
  "deploy",
  "shutdown",
  "security",
  "operate",
  "production"
]

/** The pages of each section, in the order of reading. */
export const contents: Readonly<Record<string, ReadonlyArray<string>>> = {
  "From install to production": mainPath,
  "Guides": [
    "background",
    "connections",
    "supervision",
    "collections",
    "indexes",
    "projections",
    "migrations",
    "inboxes",
    "workflows",
    "browsers",
    "logins",
    "rooms",
    "yjs",
    "frameworks",
    "http",
    "placement",
    "simulation",
    "service-layers",
    "recipes",
    "room-recipes"
  ],
  "Without a database": ["gossip", "discovery", "snapshots"],
  "Running a cluster": [
    "upgrading",
    "backends",
    "postgres",
    "etcd",
    "proxies",
    "monitoring",
    "backups",
    "inspect",
    "load",
    "troubleshooting"
  ],
  "Reference": [
    "guarantees",
    "process-reference",
    "workflow-reference",
    "web-reference",
    "cluster-reference",
    "splits",
    "options",
    "command",
    "runtimes",
    "performance",
    "glossary",
    "coming-from"
  ]
}

export const textOf = (page: string): string => readFileSync(join(root, "docs", `${page}.md`), "utf8")

export const titleOf = (page: string): string => /^# (.+)$/m.exec(textOf(page))![1]!
