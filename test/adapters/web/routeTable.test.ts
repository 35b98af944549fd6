import { expect, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { RouteTable } from "../../../adapters/web/routeTable.ts"

it.effect("The table matches prefixes, wildcards and HEAD as the router does", () =>
  Effect.gen(function* () {
    const table = new RouteTable({})
    const router = yield* Effect.provide(HttpRouter.HttpRouter, Layer.provide(table.layer, HttpRouter.layer))
    yield* router.prefixed("/a").prefixed("/b").add("GET", "/files/*", HttpServerResponse.empty())
    const route = HttpRouter.route("*", "/any", HttpServerResponse.empty())
    yield* router.addAll([route])
    const isRouted = (line: string) => table.has(...line.split(" ") as [string, string])
    const routed = ["GET /a/b/files/x?y", "HEAD /a/b/files", "PUT /any"]
    expect([...routed, "POST /a/b/files", "GET /files", "HEAD /a/b"].filter(isRouted)).toEqual(routed)
  }))
