orders: {brokers: {count: 4}}
logs: {brokers: {count: 5}}
# want: has the values of 2 clusters
