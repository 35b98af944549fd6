import { expect, it } from "@effect/vitest"
import { Context, Effect } from "effect"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Connected, Member, withMemberCheck } from "../../../adapters/room/middleware.ts"
import { Precondition } from "../../../src/services/extensionPoints.ts"

class Login extends RpcMiddleware.Service<Login>()("Login") {}
class Tenant extends RpcMiddleware.Service<Tenant>()("Tenant") {}
class Audit extends RpcMiddleware.Service<Audit>()("Audit") {}

const findCaller = () => Effect.void

const messageWith = (middlewares: ReadonlyArray<RpcMiddleware.AnyService>) =>
  middlewares.reduce<Rpc.Any>(
    (rpc, next) => (rpc as Rpc.Rpc<string>).middleware(next),
    Rpc.make("Say")
  ) as Rpc.AnyWithProps

const preconditionOf = (...middlewares: ReadonlyArray<RpcMiddleware.AnyService>) =>
  Context.get(
    withMemberCheck(
      messageWith(middlewares),
      { join: messageWith([Login, Tenant, Audit]), owner: undefined },
      findCaller
    ).annotations,
    Precondition
  )

it.each(["Login", "Tenant", "Audit"])("A member's message needs each middleware of join, including %s", (missing) => {
  const others = [Login, Tenant, Audit].filter(({ key }) => key !== missing)
  expect(() => preconditionOf(Member, ...others)).toThrow(`Add "${missing}"`)
})

it("Only a member's message checks its caller, whatever the order of its middleware", () => {
  expect([preconditionOf(Audit, Member, Login, Tenant), preconditionOf(Connected)]).toEqual([findCaller, undefined])
})
