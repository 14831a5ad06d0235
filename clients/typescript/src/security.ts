// The configuration with which Kafka clients connect to a cluster that has TLS or SASL.

import { readFileSync } from "node:fs";

export type Mechanism = "PLAIN" | "SCRAM-SHA-256" | "SCRAM-SHA-512";

/** The field "security" of the line that lockstep serve prints. */
export interface Access {
  protocol: string;
  caFile?: string;
  mechanism?: Mechanism;
  user?: string;
  passwords?: Record<string, string>;
}

type KafkaJsSasl<M = Lowercase<Mechanism>> = M extends string ? { mechanism: M; username: string; password: string } : never;

export interface KafkaJsConfig {
  brokers: string[];
  ssl?: { ca: string[] };
  sasl?: KafkaJsSasl;
}

export function password(access: Access | undefined, user: string): string {
  const passwords = access?.passwords ?? {};
  if (!Object.hasOwn(passwords, user)) throw new Error(`there is no user ${JSON.stringify(user)}`);
  return passwords[user];
}

export function clientConfig(brokers: string[], access: Access | undefined, user = access?.user): Record<string, string> {
  const config: Record<string, string> = { "bootstrap.servers": brokers.join(",") };
  if (access) config["security.protocol"] = access.protocol.toLowerCase();
  if (access?.caFile) config["ssl.ca.location"] = access.caFile;
  if (user !== undefined) {
    config["sasl.password"] = password(access, user);
    config["sasl.username"] = user;
    config["sasl.mechanism"] = access?.mechanism ?? "PLAIN";
  }
  return config;
}

export function kafkaJsConfig(brokers: string[], access: Access | undefined, user = access?.user): KafkaJsConfig {
  const config: KafkaJsConfig = { brokers: [...brokers] };
  if (access?.caFile) config.ssl = { ca: [readFileSync(access.caFile, "utf8")] };
  if (user !== undefined) {
    const mechanism = (access?.mechanism ?? "PLAIN").toLowerCase() as Lowercase<Mechanism>;
    config.sasl = { mechanism, username: user, password: password(access, user) };
  }
  return config;
}
