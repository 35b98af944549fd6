/** A stand-in for the payment service, on a bad day: it refuses each payout at first, and then makes it without an answer. */
import { createServer, type Server } from "node:http"
import { json } from "node:stream/consumers"
import type { Payout } from "./payments.ts"

export class Provider {
  /** The payouts that were made, by their keys. */
  readonly paid = new Map<string, Payout>()
  readonly #refused = new Set<string>()

  request(key: string, payout: Payout): "refused" | "paid, without an answer" | "paid before" {
    if (this.paid.has(key)) return "paid before"
    if (!this.#refused.has(key)) {
      this.#refused.add(key)
      return "refused"
    }
    this.paid.set(key, payout)
    return "paid, without an answer"
  }
}

export const serveProvider = (port: number): Server => {
  const provider = new Provider()
  return createServer((request, response) =>
    json(request).then((body) => {
      const payout = body as Payout
      const outcome = provider.request(String(request.headers["idempotency-key"]), payout)
      console.log(`payment service: ${payout.cents} cents to ${payout.to}: ${outcome}`)
      response.writeHead({ "refused": 503, "paid, without an answer": 504, "paid before": 200 }[outcome]).end()
    }).catch(() => response.writeHead(400).end())
  ).listen(port, "127.0.0.1")
}
