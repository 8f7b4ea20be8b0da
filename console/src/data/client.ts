// Requests to /api/v1/. The login lives in this tab only, and is no cookie, so no other page can use it.

export class Refusal extends Error {
  constructor(
    readonly status: number,
    sentence: string,
  ) {
    super(sentence);
  }
}

export const isLoginRefused = (failure: unknown): boolean => failure instanceof Refusal && failure.status === 401;
export const sentenceOf = (failure: unknown): string =>
  failure instanceof Refusal ? failure.message : "The replica does not answer.";

export const hasLogin = (): boolean => sessionStorage.getItem("authorization") !== null;
export const forgetLogin = (): void => sessionStorage.removeItem("authorization");

/** Without a user, the secret is a token. */
export function keepLogin(user: string, secret: string): void {
  const basic = btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${secret}`)));
  sessionStorage.setItem("authorization", user ? `Basic ${basic}` : `Bearer ${encodeURI(secret.trim())}`);
}

/** A template for paths and queries that escapes its values. */
export const path = (parts: TemplateStringsArray, ...values: string[]): string =>
  String.raw(parts, ...values.map(encodeURIComponent));

/** Appends the parameters that have a value. */
export function withQuery(target: string, parameters: Record<string, string | undefined>): string {
  const pairs = Object.entries(parameters).flatMap(([key, value]) => (value ? [path`${key}=${value}`] : []));
  return `${target}?${pairs.join("&")}`;
}

export async function open(target: string, options: RequestInit = {}): Promise<Response> {
  const authorization = sessionStorage.getItem("authorization");
  // With "omit", a browser does not answer status 401 with its own login dialog.
  const response = await fetch(`../api/v1/${target}`, {
    ...options,
    credentials: "omit",
    cache: "no-store",
    headers: authorization ? { authorization } : {},
  });
  if (response.ok) return response;
  const body = (await response.json().catch(() => ({}))) as { error?: string };
  throw new Refusal(response.status, body.error ?? `The answer has status ${response.status}.`);
}

export async function call<Answer>(target: string, options?: RequestInit): Promise<Answer> {
  return (await (await open(target, options)).json()) as Answer;
}

export const post = <Answer>(target: string, body?: string): Promise<Answer> => call(target, { method: "POST", body });
export const remove = (target: string): Promise<unknown> => call(target, { method: "DELETE" });
export const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
