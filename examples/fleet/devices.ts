/** Simulated thermometers. They replay Seattle's hourly temperatures from the npm package vega-datasets. */
import { readFileSync } from "node:fs"
import { setTimeout as sleep } from "node:timers/promises"
import type { Downlink, Uplink } from "./gateway.ts"
import { nameOf, type Reading, tenantOf } from "./model.ts"

const file = new URL("../../node_modules/vega-datasets/data/seattle-weather-hourly-normals.csv", import.meta.url)
const degrees = readFileSync(file, "utf8").trim().split("\n").slice(1).map((line) => Number(line.split(",")[2]))

export const SITES: ReadonlyArray<string> = ["south/oslo", "south/bergen", "north/tromso", "north/bodo", "north/alta"]

const HEARTBEAT_MS = 30_000

export class Device {
  readonly name: string
  /** The path of its routes. */
  readonly path: string
  readonly site: string
  readonly battery: number
  firmware = 1
  /** Its share of the site's budget. */
  readingsPerHour = 0
  /** The readings that the fleet has acknowledged. */
  readonly readings: Array<typeof Reading.Type> = []
  /** The actions that it has executed, by the id of their command. */
  readonly actions: Map<string, string> = new Map()

  readonly #serial: number
  #socket: WebSocket | undefined
  #pending: { readonly reading: typeof Reading.Type; readonly onStored: () => void } | undefined
  #isOn = true

  constructor(serial: number) {
    this.#serial = serial
    this.site = SITES[serial % SITES.length]!
    this.name = nameOf(tenantOf(this.site), `device-${serial}`)
    this.path = `/${tenantOf(this.site)}/devices/device-${serial}`
    this.battery = serial * 37 % 101
  }

  /** Stays connected to one of the gateways until it is switched off. */
  async connect(gateways: ReadonlyArray<string>, retryMs = 1000): Promise<void> {
    for (let attempt = this.#serial; this.#isOn; attempt++) {
      const socket = this.#socket = new WebSocket(
        `ws://${gateways[attempt % gateways.length]}${this.path}/socket`
      )
      socket.onopen = () => this.#pending && this.#send({ reading: this.#pending.reading })
      socket.onmessage = ({ data }) => this.#receive(JSON.parse(data))
      const heartbeat = setInterval(() => this.#send("heartbeat"), HEARTBEAT_MS)
      await new Promise((resolve) => socket.onclose = socket.onerror = resolve)
      clearInterval(heartbeat)
      await sleep(Math.random() * retryMs)
    }
  }

  /** Reports the next hour, and waits until that is stored. */
  async report(): Promise<void> {
    const hour = this.#serial + this.readings.length
    const tenths = Math.round(10 * degrees[hour % degrees.length]!)
    const reading = { at: hour * 3_600_000, tenths, battery: this.battery, firmware: this.firmware }
    this.#send({ reading })
    await new Promise<void>((onStored) => this.#pending = { reading, onStored })
    this.#pending = undefined
    this.readings.push(reading)
  }

  switchOff(): void {
    this.#isOn = false
    this.#socket?.close()
  }

  #send(message: Uplink): void {
    if (this.#socket?.readyState === WebSocket.OPEN) this.#socket.send(JSON.stringify(message))
  }

  #receive(message: Downlink): void {
    if ("stored" in message) this.#pending?.onStored()
    else if ("readingsPerHour" in message) this.readingsPerHour = message.readingsPerHour
    else if ("desiredFirmware" in message) this.firmware = message.desiredFirmware
    else {
      this.actions.set(message.id, message.action)
      this.#send({ done: message.id, result: `${this.name} did ${message.action}` })
    }
  }
}

/** The totals of a site, as its devices have counted them. */
export const recount = (devices: ReadonlyArray<Device>, site: string): { readings: number; tenths: number } => {
  const all = devices.flatMap((device) => device.site === site ? device.readings : [])
  return { readings: all.length, tenths: all.reduce((sum, { tenths }) => sum + tenths, 0) }
}
