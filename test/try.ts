import { createHistoryStore } from '../src/actors/history/create-history-store.ts';
import { createEngine } from '../src/actors/history/engine/engine.ts';
import { blockTools as tools } from '../src/actors/history/blocks/node-tools.ts';
import { createNodeDisk } from '../src/actors/stores/node-disk.ts';
import { createRealClock } from '../src/streams/real-clock.ts';
import { hostRows } from './support/rows.ts';
import { parseFunction } from '../src/core/compute/functions.ts';
import { existsSync } from 'node:fs';
const directory='/tmp/x/agents'; const has=existsSync(directory); const disk = createNodeDisk();
const store=createHistoryStore({disk, directory, tools, clock: createRealClock(), engine: {...createEngine({disk, tools, parquet: null as any}), stop(){}}, retention: { rawMs: 1e15, minuteMs: 1e15, bytesMax: 1e15 }, usesBlocks: () => true, keepsParquet: false, warn: console.log});
const cpu=()=>{const u=process.cpuUsage();return (u.user+u.system)/1000};
const S=[{metric:'cpu',labels:{},unit:'1',kind:'gauge'},{metric:'io',labels:{},unit:'By',kind:'counter'},{metric:'c',labels:{},unit:'By',kind:'gauge'}] as any;
const T=Date.UTC(2026,10,1), hosts=Array.from({length:62},(_, i)=>'h'+i);
if(!has){ let w=0,m=0; const tot=hosts.map(()=>0);
for(let h=0;h<24;h++){ const rows=hosts.map((host,i)=>{const t=Array.from({length:3600},(_, s)=>T+h*3.6e6+s*1000+i*7);
 return hostRows(host,S,t,[...t.map(()=>Math.round(Math.random()*500)/1e4),...t.map(()=>tot[i]+=Math.floor(Math.random()*2000)),...t.map(()=>5)])});
 const c=[rows,null]; let a=cpu(); await store.store(0,{first:h+1,last:h+1},async()=>c.shift()??null); w+=cpu()-a; a=cpu(); await store.tidy(T); m+=cpu()-a;}
 console.log('write',w/16.07,'merge',m/16.07,'ms/M', store.files(0,'raw').map(f=>f.bytes), store.files(0,'minute').map(f=>f.bytes));}
for(const [fn,by,stepMs] of [['avg',[],300000],['avg',['host'],300000],['max',[],300000],['rate',[],300000],['stddev',[],300000],['p95',[],300000],['avg',[],10000]] as any){ const r=[];
 for(let i=0;i<4;i++){const a=cpu(); await store.reduce({shards:[0],request:{fn:parseFunction(fn),metrics:[fn=='rate'?'io':'cpu'],hosts:[],labels:{},by,stepMs,top:null,startMs:T+1234,endMs:T+864e5-999},beforeMs:T+864e5,hosts:hosts.map(host=>({host,labels:{},sinceMs:0})) as any,recent:[],next:[]},()=>null); r.push(Math.round(cpu()-a));}
 console.log(fn,by,stepMs,r);}
