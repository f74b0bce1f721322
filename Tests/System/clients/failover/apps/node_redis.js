// node-redis with its default settings.
/* eslint-env node */
"use strict";

const { createClient, createCluster } = require("redis");
const { setTimeout: sleep } = require("timers/promises");

const nodes = process.env.PORTS.split(",").map((port) => ({ url: `redis://127.0.0.1:${port}` }));

async function main() {
    const client = process.argv[2] === "cluster" ? createCluster({ rootNodes: nodes }) : createClient(nodes[0]);
    // It reports each lost connection here, and reconnects.
    client.on("error", () => {});
    await client.connect();
    for (let number = 0; number < 100000; number++) {
        const key = `node:${Math.floor(number / 2) % 80}`;
        try {
            await (number % 2 ? client.get(key) : client.set(key, String(number)));
            console.log("ok");
        } catch (error) {
            console.log(String(error));
        }
        await sleep(10);
    }
}

main();
