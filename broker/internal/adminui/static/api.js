// Sends requests to the server that served the page. The token is kept in the tab's session
// storage and sent in a header, never in a cookie, so no other site can make the browser use it.

const tokenKey = `pestle-token ${location.pathname}`;

export const hasToken = () => sessionStorage.getItem(tokenKey) !== null;
export const setToken = (token) => sessionStorage.setItem(tokenKey, token);
export const forgetToken = () => sessionStorage.removeItem(tokenKey);

// The time after which a request fails. It exceeds the server's own timeouts.
const timeoutMs = 90000;

// query returns a query string without the parameters that have no value.
export function query(parameters) {
  const text = new URLSearchParams(Object.entries(parameters).filter(([, v]) => v !== undefined && v !== null && v !== "")).toString();
  return text && `?${text}`;
}

// request returns the decoded response. A failure is an Error with the HTTP status, if there
// was a response, and the API's error code.
export async function request(method, path, parameters = {}, body = undefined) {
  const headers = hasToken() ? { Authorization: `Bearer ${sessionStorage.getItem(tokenKey)}` } : {};
  let response, text;
  try {
    response = await fetch(`api/${path}${query(parameters)}`, { method, headers, body, signal: AbortSignal.timeout(timeoutMs) });
    text = await response.text();
  } catch {
    if (method === "GET") throw new Error("The server of this page does not answer.");
    throw Object.assign(new Error("The server of this page did not answer, so the change may or may not have been made."), { unanswered: true });
  }
  const data = response.headers.get("Content-Type")?.includes("json") ? JSON.parse(text) : null;
  if (response.ok) return data;
  const code = data?.message ?? `HTTP ${response.status}`;
  if (response.status === 401) throw Object.assign(new Error("Sign in with a token that allows this."), { status: 401, code });
  const message = data?.detail ? `${data.detail[0].toUpperCase()}${data.detail.slice(1)} (${code})` : `The request failed with ${code}.`;
  throw Object.assign(new Error(message), { status: response.status, code });
}

// broker sends a request to the brokers' own HTTP API.
export const broker = (method, path, parameters, body) => request(method, `broker${path}`, parameters, body);
