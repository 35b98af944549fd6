/** The page's connection to its server. Each tab has a login of its own. */
import * as Remote from "@sworm/sworm/remote"
import { LatestLots, LotApi, WalletApi } from "../api.ts"

export const { latest, lots, wallets } = Remote.client({ latest: LatestLots, lots: LotApi, wallets: WalletApi }, {
  url: "/api",
  headers: () => ({ authorization: sessionStorage.getItem("token") ?? "" })
})

export const loggedInUser = (): string | null => sessionStorage.getItem("user")

export const logIn = async (user: string): Promise<void> => {
  const headers = { "content-type": "application/json" }
  const response = await fetch("/login", { method: "POST", headers, body: JSON.stringify({ user }) })
  if (!response.ok) throw new Error(`status ${response.status}`)
  sessionStorage.setItem("token", await response.text())
  sessionStorage.setItem("user", user)
}

export const logOut = (): void => {
  sessionStorage.clear()
  location.reload()
}
