const systemTheme = matchMedia("(prefers-color-scheme: dark)");
systemTheme.addEventListener("change", applyTheme);
const ofSystem = (): string => (systemTheme.matches ? "dark" : "light");

export function applyTheme(): void {
  document.documentElement.dataset.theme = localStorage.getItem("theme") ?? ofSystem();
}

/** Choosing the system's theme makes the console follow the system again. */
export function switchTheme(): void {
  const next = document.documentElement.dataset.theme === "dark" ? "light" : "dark";
  if (next === ofSystem()) localStorage.removeItem("theme");
  else localStorage.setItem("theme", next);
  applyTheme();
}
