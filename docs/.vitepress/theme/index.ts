import TypeHovers from "@shikijs/vitepress-twoslash/client"
import "@shikijs/vitepress-twoslash/style.css"
import type { Theme } from "vitepress"
import DefaultTheme from "vitepress/theme"
import "./style.css"

export default { extends: DefaultTheme, enhanceApp: ({ app }) => void app.use(TypeHovers) } satisfies Theme
