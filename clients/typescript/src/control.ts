// Requests to the control API. They use node:http: fetch gives up on a wait after five minutes,
// and tests often replace it with a mock.

import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";

/** Returns the response as JSON or as text, and throws the API's error. */
export async function ask(control: string, method: string, path: string, body?: unknown): Promise<unknown> {
  let response: IncomingMessage;
  let content: string;
  try {
    const sent = request(control + path, { method, agent: false });
    sent.end(body === undefined ? undefined : JSON.stringify(body));
    [response] = (await once(sent, "response")) as [IncomingMessage];
    content = await text(response);
  } catch (why) {
    throw new Error(`the cluster at ${control} has ended`, { cause: why });
  }
  const value: unknown = response.headers["content-type"]?.includes("json") ? JSON.parse(content) : content;
  if (response.statusCode !== 200) throw new Error((value as { error?: string }).error ?? content);
  return value;
}
