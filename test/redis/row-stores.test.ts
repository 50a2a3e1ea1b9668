// level: slow
// needs: redis-server
import { rowStoreContract } from '../contract/row-store-contract.ts';
import { startCluster } from '../support/redis-cluster.ts';
import { startSentinels } from '../../scenarios/engine/live/redis-sentinel.ts';
import { storeOver } from '../support/redis-stores.ts';

rowStoreContract('Redis behind Sentinels', storeOver(startSentinels)).run();
rowStoreContract('a Redis Cluster', storeOver(startCluster)).run();
